# The workload has no property, so a new replica tells what is right.
system: stale-copy
faults: [outage]
seed: 1
services: { store: { flags: ["--auto-compaction-retention=2s"] } }
script:
  - { at: 1, f: start-outage, value: { target: store, from: api-1 } }
  - { at: 2, thread: 1, f: set, value: { flag: a } }
  - { at: 3, thread: 1, f: set, value: { flag: b } }
  - { at: 12, f: conclude }

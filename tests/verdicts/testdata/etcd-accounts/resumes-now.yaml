system: resumes-now
faults: [outage]
seed: 1
services: { store: { flags: ["--auto-compaction-retention=2s"] } }
script:
  - { at: 0.5, thread: 0, f: add, value: { key: a } }
  - { at: 1, f: start-outage, value: { target: store, from: api-2 } }
  - { at: 2, thread: 0, f: add, value: { key: b } }
  - { at: 3, thread: 0, f: add, value: { key: c } }
  - { at: 12, f: conclude }

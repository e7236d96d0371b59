# The workload has no property, so a run without faults tells which keys there must be.
system: vanished
faults: [partition]
seed: 1
script:
  - { at: 3, f: start-partition, value: { shape: "api|store" } }
  - { at: 15, f: conclude }

system: no-leader
faults: [partition]
seed: 1
script:
  - { at: 1, thread: 0, f: add, value: { key: a } }
  - { at: 2, f: start-partition, value: { shape: "store-1|store-2|store-3" } }
  - { at: 10, f: heal-partition }
  - { at: 15, thread: 0, f: add, value: { key: b } }
  - { at: 16, f: conclude }

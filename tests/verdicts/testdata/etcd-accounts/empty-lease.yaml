system: empty-lease
faults: [partition]
seed: 1
script:
  - { at: 1, thread: 0, f: add, value: { key: a } }
  - { at: 3, f: start-partition, value: { shape: "api-2|store" } }
  - { at: 15, f: conclude }

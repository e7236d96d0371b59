system: gap
faults: []
seed: 1
script:
  - { at: 1, thread: 0, f: add, value: { key: a } }
  - { at: 6, thread: 0, f: add, value: { key: b } }
  - { at: 7, f: conclude }

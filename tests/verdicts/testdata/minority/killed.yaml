system: ids
faults: [kill]
seed: 1
script:
  - { at: 3, thread: 0, f: add, value: { id: a } }
  - { at: 4, f: start-kill, value: { target: store-1 } }
  - { at: 5, f: conclude }

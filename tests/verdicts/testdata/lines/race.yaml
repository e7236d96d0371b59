system: counter
faults: []
seed: 1
concurrency: 2
script:
  - { at: 2, thread: 0, f: increment }
  - { at: 2.15, thread: 1, f: increment }
  - { at: 3, f: conclude }

# The additions overlap.
system: costly
faults: []
seed: 1
concurrency: 3
script:
  - { at: 1, thread: 0, f: add }
  - { at: 1, thread: 1, f: add }
  - { at: 1, thread: 2, f: add }
  - { at: 2, f: conclude }

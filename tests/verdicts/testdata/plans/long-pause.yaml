# The holder of the lease stands still until another has taken it.
system: long-pause
faults: [pause]
seed: 1
script:
  - { at: 1, thread: 0, f: add, value: { id: a } }
  - { at: 1.05, f: start-pause, value: { target: api-1 } }
  - { at: 62, thread: 1, f: add, value: { id: b } }
  - { at: 63, f: conclude }

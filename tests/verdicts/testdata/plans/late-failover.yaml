# The partition outlasts the replica's patience of 12 s. Client 1 reads from the replica.
system: pair
faults: [partition]
seed: 1
script:
  - { at: 0.5, thread: 0, f: add, value: 1 }
  - { at: 1, f: start-partition, value: { shape: leaders } }
  - { at: 2, thread: 0, f: add, value: 2 }
  - { at: 15, thread: 1, f: read }
  - { at: 16, thread: 0, f: read }
  - { at: 17, f: heal-partition }

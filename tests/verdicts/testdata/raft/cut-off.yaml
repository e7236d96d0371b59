# The leader, which is n1 with this seed, is cut off and replaced, and then gets a read.
seed: 2
concurrency: 3
faults: [partition]
script:
  - { at: 7, thread: 0, f: write, key: r0, value: 1 }
  - { at: 8, f: start-partition, value: { shape: "n1|n2,n3" } }
  - { at: 12, thread: 1, f: write, key: r0, value: 2 }
  - { at: 12, thread: 2, f: write, key: r0, value: 3 }
  - { at: 13, thread: 0, f: read, key: r0 }
  - { at: 14, f: heal-partition }

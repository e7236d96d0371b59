system: shop
faults: [partition, kill]
seed: 1
script:
  - { at: 2, thread: 0, f: order }
  - { at: 3, thread: 0, f: order }
  - { at: 4, f: start-partition, value: { shape: "api-1|db-1" } }
  - { at: 5, f: heal-partition }
  - { at: 6, f: start-kill, value: { target: api-1 } }
  - { at: 7, f: heal-kill }
  - { at: 8, f: conclude }

nodes: 3
seed: 2
script:
  - { f: write, key: x, value: 1 }
  - { f: read, key: x, expect: 7 }

nodes: 3
seed: 1
script:
  - { f: write, key: x, value: 1 }
  - { f: read, key: x, expect: 1 }
  - { fault: membership, target: follower, as: gone }
  - { f: write, key: x, value: 2 }
  - { fault: snapshot, target: leader }
  - { heal: gone }
  - { fault: transfer, target: gone, on: leader }
  - { f: read, key: x, value: 2 }

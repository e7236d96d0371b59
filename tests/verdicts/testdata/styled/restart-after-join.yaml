nodes: 3
script:
  - { until: writable }
  - { wait: 6 }
  - { fault: membership, target: follower, value: remove, as: gone }
  - { f: write }
  - { wait: 6 }
  - { heal: gone }
  - { wait: 6 }
  - { fault: power, target: all, duration: 0 }
  - { fault: partition, target: leader }
  - { until: writable }

# A member leaves and comes back by a snapshot. The leadership is transferred, and then lost.
availability: { minority: false }
script:
  - { fault: membership, target: follower, as: gone }
  - { f: write, key: x, times: 6 }
  - { heal: gone }
  - { fault: transfer, target: follower }
  - { f: write, key: x }
  - { fault: kill, target: leader }
  - { until: new-leader }

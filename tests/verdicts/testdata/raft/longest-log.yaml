# A former leader has the longest log, which ends in an old term. The cluster then needs it.
script:
  - { f: write, key: x, value: 1 }
  - { fault: partition, target: leader, as: old }
  - { f: write, key: y, on: old, times: 16 }
  - { until: new-leader }
  - { f: write, key: x, value: 5 }
  - { fault: partition, target: leader }
  - { heal: old }
  - { until: new-leader }
  - { f: read, key: x }

nodes: 3
seed: 1
rate: 5
script:
  - { until: writable }
  - { f: write, key: x, value: 1, on: leader }
  - { fault: partition, target: leader, as: old }
  - { until: new-leader, as: next }
  - { f: write, key: y, times: 2, on: next }
  - { heal: old }
  - { fault: partition, target: leader|follower, duration: 1 }
  - { load: true }
  - { wait: 0.5 }
  - { load: false }
  - { fault: kill, target: n2, duration: 0, at: 5 }
  - { heal: all }
  - { until: readable }
  - { f: read, on: all }

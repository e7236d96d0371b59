anomaly: "linearizable: stale read"
failed: 20 of 20
varyTimings: true
nodes: 3
raftkv: { checkQuorum: false }
script:
  - { f: write, key: x, value: 1 }
  - { fault: partition, target: leader, as: old, duration: 10 }
  - { until: new-leader }
  - { f: write, key: x, value: 2, on: leader }
  - { wait: 0.2 }
  - { f: read, key: x, on: old }

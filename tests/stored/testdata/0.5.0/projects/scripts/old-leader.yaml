anomaly: "linearizable: stale read"
failed: 20 of 20
broken: { way: the leader reads locally, settings: { bug: read-without-quorum } }
nodes: 3
raftkv: { checkQuorum: false }
script:
  - { f: write, key: x, value: 1 }
  - { fault: partition, target: leader, as: old }
  - { until: new-leader }
  - { f: write, key: x, value: 2, on: leader }
  - { f: read, key: x, on: old }

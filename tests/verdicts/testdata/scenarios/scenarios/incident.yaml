summary: two nodes die one after the other, and then the leader's clock jumps by 30 s
anomaly: "registry: vanished entry"
failed: 20 of 20
workload: registry
script:
  - { load: true }
  - { wait: 1s }
  - { fault: kill, target: leader }
  - { wait: 2s }
  - { fault: kill, target: follower }
  - { wait: 1s }
  - { fault: clock, target: leader, value: { kind: jump-forward, byMs: 30000 } }
  - { wait: 1s }

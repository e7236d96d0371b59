workload: unique-ids
nodes: 1
duration: 5
rate: 10
seed: 1
faultSchedule:
  - { at: 1, fault: clock, duration: 3, value: { kind: jump-back, target: n1, byMs: 60000 } }

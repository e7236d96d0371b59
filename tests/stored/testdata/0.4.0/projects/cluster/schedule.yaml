workload: set
nodes: 3
rate: 5
duration: 5s
seed: 1
bootSeed: 2
faultDuration: 0.5
maxFaultDuration: 2
faultSchedule:
  - { at: 1s, fault: partition, target: leaders, duration: 1s }
  - { at: 3s, fault: kill, value: { target: n2 } }

# Found by: hunt --faults partition --seed 1 --trials 4
# The last step is added, so that the partition counts in the control.
version: 1
system: pair
place: simulated
workload: set
client: set
workloadOptions:
  reads: 0.3
faults: [ partition ]
faultInterval: 3
faultDuration: 8
target: leaders
nodes: 2
concurrency: 2
rate: 5
duration: 13
timeout: 1
seed: 869471487
budget: 20000000
failFast: false
failOn: [ 5xx, connection, timeout ]
swarm: false
script:
  - { at: 0.1, f: start-partition, value: { shape: leaders, round: 0 } }
  - { at: 11.7, thread: 0, f: add, value: 42 }
  - { at: 12, thread: 1, f: read, value: null }
  - { at: 12, thread: 0, f: read, value: null }
  - { at: 12.5, f: heal-partition }

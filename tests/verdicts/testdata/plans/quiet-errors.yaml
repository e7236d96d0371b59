# Found by: hunt --seed 1 -d 2s --trials 60
version: 1
system: quiet-errors
place: simulated
workload: echoes
client: own
faults: []
faultInterval: 1
nodes: 1
concurrency: 10
rate: 3
duration: 2
timeout: 5
seed: 234589056
budget: 20000000
failFast: false
failOn: [ 5xx, connection, timeout ]
swarm: false
script:
  - { at: 0.1, thread: 6, f: echo, value: { id: id-3 } }
  - { at: 0.1, thread: 7, f: echo, value: { id: id-4 } }

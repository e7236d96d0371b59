# Found by: hunt --seed 1 -d 2s --rate 5 --trials 60
version: 1
system: zone
place: simulated
workload: echoes
client: own
faults: []
faultInterval: 1
nodes: 1
concurrency: 10
rate: 5
duration: 1
timeout: 1
seed: 227404507
budget: 20000000
failFast: false
failOn: [ 5xx, connection ]
swarm: false
script:
  - { at: 0, thread: 0, f: echo, value: { id: id-1 } }

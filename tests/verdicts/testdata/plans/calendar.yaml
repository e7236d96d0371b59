# Found by: hunt --seed 1 -d 2s --rate 5 --trials 60
version: 1
system: calendar
place: simulated
workload: echoes
client: own
faults: []
faultInterval: 1
nodes: 1
concurrency: 3
rate: 5
duration: 1
timeout: 5
seed: 738367998
budget: 20000000
failFast: false
failOn: [ 5xx, connection, timeout ]
swarm: false
simulatedClock:
  start: 2024-03-30T12:00:00Z
script:
  - { at: 0, thread: 2, f: echo, value: { id: id-1 } }

# Found by: hunt --seed 1 -d 2s --rate 5 --trials 60
version: 1
system: two-readings
place: simulated
workload: echoes
client: own
faults: []
faultInterval: 1
nodes: 1
concurrency: 3
rate: 5
duration: 2
timeout: 5
seed: 738367998
budget: 20000000
failFast: false
failOn: [ 5xx, connection, timeout ]
swarm: false
simulatedClock:
  readMs: 0.1
script:
  - { at: 0, thread: 2, f: echo, value: { id: id-1 } }
  - { at: 0, thread: 0, f: echo, value: { id: id-2 } }
  - { at: 0.1, thread: 1, f: echo, value: { id: id-3 } }
  - { at: 0.2, thread: 2, f: echo, value: { id: id-4 } }
  - { at: 0.206, thread: 1, f: echo, value: { id: id-5 } }

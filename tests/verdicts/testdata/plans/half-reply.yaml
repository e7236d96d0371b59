# Found by: hunt --seed 1 --faults cut-reply -d 2s --rate 5 --trials 60
version: 1
system: half-reply
place: simulated
workload: echoes
client: own
faults: [ cut-reply ]
faultInterval: 1
nodes: 2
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
  - { at: 0, f: start-cut-reply, value: { target: lines, nth: [ 1 ], round: 0, byte: 140 } }
  - { at: 0, thread: 1, f: echo, value: { id: id-4 } }

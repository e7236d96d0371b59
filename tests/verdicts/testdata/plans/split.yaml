# Found by: hunt --seed 2 --faults split-reply -d 2s --rate 5 --trials 60
version: 1
system: split
place: simulated
workload: echoes
client: own
faults: [ split-reply ]
faultInterval: 0.6666666666666666
nodes: 2
concurrency: 20
rate: 5
duration: 1
timeout: 5
seed: 654655479
budget: 20000000
failFast: false
failOn: [ 5xx, connection, timeout ]
swarm: false
script:
  - { at: 0, f: start-split-reply, value: { target: lines, round: 0, nth: [ 1 ], byte: 301 } }
  - { at: 0, thread: 17, f: echo, value: { id: id-2 } }

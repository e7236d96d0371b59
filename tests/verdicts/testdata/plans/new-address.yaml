# Found by: hunt --seed 1 --faults new-address -d 2s --rate 5 --trials 60
version: 1
system: new-address
place: simulated
workload: sends
client: own
faults: [ new-address ]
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
  - { at: 0, f: start-new-address, value: { target: outside, round: 1 } }
  - { at: 0, f: conclude, value: null }

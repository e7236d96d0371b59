# Found by: hunt --seed 1 --faults demote -d 2s --rate 5 --trials 60
version: 1
system: read-only
place: simulated
workload: adds
client: own
faults: [ demote ]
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
  - { at: 0, f: start-demote, value: { target: database, keepOpen: true, round: 0 } }
  - { at: 0, f: conclude, value: null }

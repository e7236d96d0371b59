# Found by: hunt --seed 1 --no-corpus --faults none --trials 12
version: 1
system: expiry
place: simulated
workload: connected
client: own
faults: []
faultInterval: 1
nodes: 1
concurrency: 5
rate: 0.01
duration: 227
timeout: 5
seed: 405900913
budget: 20000000
failFast: false
failOn: [ 5xx, connection, timeout ]
swarm: false
simulatedClock:
  {}
script:
  - { at: 225.6, f: conclude, value: null }

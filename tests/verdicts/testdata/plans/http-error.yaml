# Found by: hunt --seed 1 --faults error-reply -d 2s --rate 5 --trials 60
version: 1
system: http-error
place: simulated
workload: sends
client: own
faults: [ error-reply ]
faultInterval: 1
nodes: 2
concurrency: 10
rate: 5
duration: 2
timeout: 5
seed: 234589055
budget: 20000000
failFast: false
swarm: false
script:
  - { at: 0, f: start-error-reply, value: { target: outside, nth: [ 1 ], round: 0, error: "504" } }
  - { at: 0.1, thread: 5, f: add, value: { id: id-3 } }
  - { at: 0.1, f: conclude, value: null }

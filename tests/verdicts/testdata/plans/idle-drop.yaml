# Found by: hunt --seed 1 --faults idle-drop --trials 60
version: 1
system: idle-drop
place: simulated
workload: adds
client: own
faults: [ idle-drop ]
faultInterval: 15
nodes: 2
concurrency: 10
rate: 0.04
duration: 148
timeout: 1
seed: 227404507
budget: 20000000
failFast: false
failOn: [ 5xx, connection ]
swarm: false
script:
  - { at: 0.003081619, thread: 5, f: add, value: { id: id-2 } }
  - { at: 0.003088613, thread: 9, f: add, value: { id: id-3 } }
  - { at: 6.311155118, f: start-idle-drop, value: { target: redis, round: 0 } }
  - { at: 70.657128938, thread: 1, f: add, value: { id: id-4 } }
  - { at: 70.657201386, thread: 9, f: add, value: { id: id-5 } }
  - { at: 70.657347162, thread: 5, f: add, value: { id: id-6 } }
  - { at: 145.333824661, f: heal-idle-drop, value: null }
  - { at: 146, f: conclude, value: null }
network:
  latencyMs: 0.2

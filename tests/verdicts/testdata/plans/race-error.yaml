# Found by: explore --faults none
place: simulated
system: race-error
swarm: false
nodes: 2
workload: calls
seed: 0
timeout: 60
network:
  split: 0
faults: [ at-call ]
script: []
failOn: [ 5xx, connection, timeout ]
concurrency: 2
exploredCase:
  before: []
  during:
    - { f: like, value: null, thread: 0, waitMs: 5000 }
    - { f: like, value: null, thread: 1 }
  faults:
    - { action: late-request, from: clients, to: api, operation: POST /like, nth: 1, forMs: 1 }
  after: []
  reads: []
  gapMs: 100
  settleMs: 100
  rereadMs: 100
  isAsynchronous: false
  compare: false

# Found by: explore -f error-reply
place: simulated
concurrency: 2
rate: 5
system: db
swarm: false
nodes: 2
workload: counts
seed: 0
timeout: 60
network:
  split: 0
faults: [ at-call ]
script: []
failOn: []
exploredCase:
  before: []
  during:
    - { f: add, value: null, thread: 0 }
  faults:
    - { action: error, from: api, to: db, operation: commit, nth: 1, forMs: 0, error: "40001" }
  after: []
  reads: []
  gapMs: 100
  settleMs: 2700
  rereadMs: 100
  isAsynchronous: false
  compare: false

# Found by: explore --faults lost-request
place: simulated
system: outside-transaction
swarm: false
nodes: 2
workload: outside-transaction-requests
seed: 0
timeout: 60
network:
  split: 0
faults: [ at-call ]
script: []
failOn: []
concurrency: 2
exploredCase:
  before: []
  during:
    - { f: retry, value: { failed_attempts: none, token: id-1 }, thread: 0 }
  faults:
    - { action: lost-request, from: api, to: db, operation: commit, nth: 1, forMs: 0 }
  after:
    - { f: retry, value: { failed_attempts: none, token: id-2 }, thread: 0 }
  reads:
    - { f: sweep, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

# Found by: explore --faults lost-reply
place: simulated
system: retried-commit
swarm: false
nodes: 2
workload: retried-commit-requests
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
    - { f: retry, value: { updatedAt: none, failed_attempts: id-1 }, thread: 0 }
  faults:
    - { action: lost-reply, from: api, to: db, operation: commit, nth: 1, forMs: 0 }
  after:
    - { f: retry, value: { updatedAt: none, failed_attempts: id-2 }, thread: 0 }
  reads:
    - { f: health, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

# Found by: explore --faults lost-reply
place: simulated
system: cached-rejection
swarm: false
nodes: 2
workload: cached-rejection-requests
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
    - { f: kw, value: null, thread: 0 }
  faults:
    - { action: lost-reply, from: api, to: db, operation: select n from counters where name = ?, nth: 1, forMs: 0 }
  after: []
  reads:
    - { f: kw, value: null, thread: 0 }
  gapMs: 100
  settleMs: 125000
  rereadMs: 100
  isAsynchronous: false
  compare: true

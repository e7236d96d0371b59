# Found by: explore -f cut-reply
place: simulated
system: clean-close
swarm: false
nodes: 2
workload: likes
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
    - { f: like, value: null, thread: 0 }
  faults:
    - { action: closed-reply, from: api, to: db, operation: insert into likes values (?), nth: 1, forMs: 0 }
  after:
    - { f: like, value: null, thread: 0 }
  reads:
    - { f: likes, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

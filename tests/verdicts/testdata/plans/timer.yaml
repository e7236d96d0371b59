# Found by: explore --faults kill
place: simulated
system: holds
swarm: false
nodes: 2
workload: holds
seed: 0
timeout: 60
network:
  split: 0
faults: [ at-call ]
script: []
failOn: []
concurrency: 2
exploredCase:
  before:
    - { f: hold, value: null, thread: 0 }
    - { f: background work, value: 594852, thread: 0, waitMs: 100 }
  during:
    - { f: background work, value: 10000, thread: 0 }
  faults:
    - { action: kill, from: api, to: db, operation: update holds set status = ? where status = ? and until < now() returning id, nth: 1, forMs: 100 }
  after:
    - { f: hold, value: null, thread: 0 }
  reads:
    - { f: seats, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  idleMs: 1220016
  rereadMs: 100
  isAsynchronous: false
  compare: true

# Found by: explore --faults none
place: simulated
system: rota
swarm: false
nodes: 2
workload: rota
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
    - { f: toggle, value: { name: ann }, thread: 0 }
    - { f: toggle, value: { name: bob }, thread: 1 }
  faults:
    - { action: late-reply, from: api, to: db, operation: select count(*) from doctors where on_call and name <> $1, nth: 1, forMs: 400 }
  after:
    - { f: toggle, value: { name: ann }, thread: 0 }
  reads:
    - { f: rota, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

# Found by: explore -f lost-reply
place: simulated
system: gateway
swarm: false
nodes: 2
workload: payments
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
    - { f: pay, value: null, thread: 0 }
  faults:
    - { action: lost-reply, from: api, to: payments, operation: POST /charges, nth: 1, forMs: 0 }
  after:
    - { f: pay, value: null, thread: 0 }
  reads:
    - { f: outside effects, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

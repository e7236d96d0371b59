# Found by: explore --faults lost-reply
place: simulated
system: payments
swarm: false
nodes: 3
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
    - { f: pay, value: { key: id-1, amount: 5 }, thread: 0 }
  faults:
    - { action: lost-reply, from: api, to: psp, operation: POST /charges, nth: 1, forMs: 0 }
    - { action: lost-reply, from: api, to: psp, operation: POST /charges, nth: 2, forMs: 0 }
  after:
    - { f: pay, value: { key: id-2, amount: 5 }, thread: 0 }
  reads:
    - { f: payments, value: null, thread: 0 }
    - { f: outside effects, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

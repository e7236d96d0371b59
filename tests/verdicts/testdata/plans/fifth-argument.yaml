# Found by: explore --faults kill
place: simulated
system: ledger
swarm: false
nodes: 2
workload: ledger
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
    - { f: pay, value: { method: giftcard }, thread: 0 }
  faults:
    - { action: kill, from: api, to: db, operation: update totals set paid = paid + ?, nth: 1, forMs: 100 }
  after:
    - { f: pay, value: { method: giftcard }, thread: 0 }
  reads:
    - { f: totals, value: null, thread: 0 }
    - { f: audit, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

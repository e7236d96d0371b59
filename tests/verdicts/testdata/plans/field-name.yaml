# Found by: explore --faults none
place: simulated
system: lockout
swarm: false
nodes: 2
workload: lockout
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
    - { f: guess, value: null, thread: 0 }
    - { f: guess, value: null, thread: 1 }
  faults:
    - { action: late-reply, from: api, to: db, operation: select n from card, nth: 1, forMs: 400 }
  after:
    - { f: guess, value: null, thread: 0 }
  reads:
    - { f: card, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

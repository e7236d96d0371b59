# Found by: explore --faults lost-reply
place: simulated
system: key-after-work
swarm: false
nodes: 2
workload: key-after-work-requests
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
    - { f: health, value: { attempts: id-1, created_at: none }, thread: 0 }
  faults:
    - { action: lost-reply, from: api, to: redis, operation: INCR, nth: 1, forMs: 0 }
  after:
    - { f: health, value: { attempts: id-2, created_at: none }, thread: 0 }
  reads:
    - { f: kw, value: null, thread: 0 }
  gapMs: 100
  settleMs: 125000
  rereadMs: 100
  isAsynchronous: false
  compare: true

# Found by: explore --faults none
place: simulated
system: ping
swarm: false
nodes: 2
workload: ping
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
    - { f: write, value: null, thread: 0 }
    - { f: other, value: null, thread: 1 }
  faults:
    - { action: late-reply, from: api, to: cache, operation: PING, nth: 1, forMs: 400 }
  after:
    - { f: write, value: null, thread: 0 }
  reads:
    - { f: read, value: null, thread: 0 }
  gapMs: 100
  settleMs: 125000
  rereadMs: 100
  isAsynchronous: false
  compare: true

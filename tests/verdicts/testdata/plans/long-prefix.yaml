# Found by: explore --faults none
place: simulated
system: stamps
swarm: false
nodes: 2
workload: stamps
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
    - { f: write, value: null, thread: 0 }
    - { f: write, value: null, thread: 0 }
    - { f: write, value: null, thread: 0 }
    - { f: write, value: null, thread: 0 }
    - { f: write, value: null, thread: 0 }
  during:
    - { f: other, value: null, thread: 0 }
    - { f: other, value: null, thread: 1 }
  faults:
    - { action: late-request, from: clients, to: api, operation: POST /other, nth: 1, forMs: 1 }
  after:
    - { f: other, value: null, thread: 0 }
  reads:
    - { f: read, value: null, thread: 0 }
    - { f: outside effects, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

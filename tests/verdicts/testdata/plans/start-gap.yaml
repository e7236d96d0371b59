# Found by: explore --faults kill
place: simulated
system: start-gap
swarm: false
nodes: 3
linuxPrograms: [ store ]
workload: flags
seed: 0
timeout: 60
network:
  split: 0
faults: [ at-call, kill ]
script: []
failOn: []
concurrency: 3
exploredCase:
  before:
    - { f: set, value: { flag: id-1 }, thread: 0 }
  during:
    - { f: a restart, value: api-1, thread: 0 }
    - { f: set, value: { flag: id-2 }, thread: 1 }
  faults:
    - { action: late-reply, from: api, to: store, operation: KV/Range, nth: 1, forMs: 400 }
  after: []
  reads: []
  gapMs: 100
  settleMs: 2700
  rereadMs: 100
  isAsynchronous: false
  compare: false

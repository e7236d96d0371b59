# Found by: explore --faults none
place: simulated
system: local-mutex
swarm: false
nodes: 3
workload: local-mutex-requests
seed: 0
timeout: 60
network:
  split: 0
faults: [ at-call ]
script: []
failOn: []
concurrency: 3
exploredCase:
  before: []
  during:
    - { f: retry, value: { id: id-1, retries: none }, thread: 0 }
    - { f: retry, value: { id: id-2, retries: none }, thread: 1 }
  faults:
    - { action: late-reply, from: api, to: db, operation: select n from counters where name = ?, nth: 1, forMs: 400 }
  after:
    - { f: retry, value: { id: id-3, retries: none }, thread: 0 }
  reads:
    - { f: sweep, value: null, thread: 0 }
    - { f: sweep, value: null, thread: 1 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

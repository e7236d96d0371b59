# Found by: explore --faults none
place: simulated
system: lost-update
swarm: false
nodes: 2
workload: lost-update-requests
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
    - { f: health, value: { token: id-1, failed_attempts: none }, thread: 0 }
    - { f: health, value: { token: id-2, failed_attempts: none }, thread: 1 }
  faults:
    - { action: late-reply, from: api, to: db, operation: select n from counters where name = ?, nth: 1, forMs: 400 }
  after:
    - { f: health, value: { token: id-3, failed_attempts: none }, thread: 0 }
  reads:
    - { f: kw, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

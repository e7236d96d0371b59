# Found by: explore --faults lost-reply
place: simulated
system: popped-job
swarm: false
nodes: 2
workload: popped-job-requests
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
    - { f: retry, value: { retries: id-1, x7: none }, thread: 0 }
  faults:
    - { action: lost-reply, from: api, to: redis, operation: LPOP, nth: 1, forMs: 0 }
  after:
    - { f: retry, value: { retries: id-2, x7: none }, thread: 0 }
  reads:
    - { f: ping, value: null, thread: 0 }
  gapMs: 800
  settleMs: 125000
  rereadMs: 800
  isAsynchronous: true
  compare: true

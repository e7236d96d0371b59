# Found by: explore --faults none
place: simulated
system: slots
swarm: false
nodes: 2
workload: slots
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
    - { f: book, value: null, thread: 0 }
    - { f: book, value: null, thread: 1 }
  faults:
    - { action: late-reply, from: api, to: db, operation: "select coalesce(max(starts), ?) + interval ? as next from bookings", nth: 1, forMs: 400 }
  after:
    - { f: book, value: null, thread: 0 }
  reads:
    - { f: bookings, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

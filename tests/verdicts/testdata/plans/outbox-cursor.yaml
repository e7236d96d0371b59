# Found by: explore --faults none
place: simulated
system: outbox
swarm: false
nodes: 3
workload: outbox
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
    - { f: order, value: { item: jam }, thread: 0 }
    - { f: order, value: { item: jam }, thread: 1 }
  faults:
    - { action: late-reply, from: api, to: db, operation: insert into "outbox" ("payload") values ($1), nth: 1, forMs: 1900 }
  after:
    - { f: order, value: { item: jam }, thread: 0 }
  reads:
    - { f: orders, value: null, thread: 0 }
    - { f: outside effects, value: null, thread: 0 }
  gapMs: 1600
  settleMs: 125000
  rereadMs: 1600
  isAsynchronous: true
  latePoll:
    - { action: late-request, from: api, to: db, operation: 'select * from "outbox" where "id" > (select coalesce(max(id), ?) from "outbox" where "sent" = $1) order by "id" asc', nth: 1, forMs: 1900 }
  compare: true

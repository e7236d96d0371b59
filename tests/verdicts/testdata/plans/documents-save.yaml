# Found by: explore --faults none
place: simulated
system: documents
swarm: false
nodes: 2
workload: documents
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
    - { f: append, value: { word: a }, thread: 0 }
    - { f: append, value: { word: a }, thread: 1 }
  faults:
    - { action: late-reply, from: api, to: db, operation: 'SELECT "doc"."id" AS "doc_id", "doc"."body" AS "doc_body", "doc"."version" AS "doc_version", "doc"."updatedAt" AS "doc_updatedAt" FROM "doc" "doc" WHERE (("doc"."id" = $1)) LIMIT ?', nth: 2, forMs: 400 }
  after:
    - { f: append, value: { word: a }, thread: 0 }
  reads:
    - { f: doc, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

# Found by: explore --faults none
place: simulated
system: blog
swarm: false
nodes: 2
workload: blog
seed: 0
timeout: 60
network:
  split: 0
faults: [ at-call ]
script: []
linuxPrograms: [ db ]
failOn: []
concurrency: 2
exploredCase:
  before: []
  during:
    - { f: rename, value: { title: news }, thread: 0 }
    - { f: like, value: null, thread: 1 }
  faults:
    - { action: late-reply, from: api, to: db, operation: 'SELECT "blog_post"."id", "blog_post"."title", "blog_post"."likes", "blog_post"."views" FROM "blog_post" WHERE "blog_post"."id" = ? LIMIT ?', nth: 1, forMs: 400 }
  after:
    - { f: rename, value: { title: news }, thread: 0 }
  reads:
    - { f: post, value: null, thread: 0 }
  gapMs: 100
  settleMs: 35000
  rereadMs: 100
  isAsynchronous: false
  compare: true

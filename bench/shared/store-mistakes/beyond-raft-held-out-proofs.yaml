# For each mistake of beyond-raft-held-out.ts, a plan that shows it. Do not read these while you work on the search.
version-restarts-after-purge:
  workload: register
  script:
    - { f: write, key: x, value: 1 }
    - { f: delete, key: x }
    - { wait: 1 }
    - { fault: lost-request, target: n3, value: { from: n1, nth: 3 } }
    - { fault: repair, target: n1, optional: true }
    - { wait: 1 }
    - { heal: all }
    - { fault: partition, target: n3 }
    - { f: write, key: x, value: 2, on: n1 }
    - { heal: all }
    - { f: read, key: x, on: n3 }
    - { fault: repair, target: n1 }
tombstones-in-memory:
  workload: register
  script:
    - { f: write, key: x }
    - { fault: kill, target: n3 }
    - { f: delete, key: x, on: n1 }
    - { fault: kill, target: n1 }
    - { heal: all }
    - { fault: partition, target: n2 }
    - { wait: 1 }
    - { f: read, key: x, on: n3 }
replay-undoes-cleanup:
  workload: register
  script:
    - { f: write, key: x }
    - { fault: moveShard, target: n1, value: { shard: 0, to: 2 } }
    - { f: delete, key: x }
    - { fault: moveShard, target: n2, value: { shard: 0, to: 1 } }
    - { wait: 1 }
    - { fault: kill, target: n1, duration: 0 }
    - { f: read, key: x }
scan-skips-moving-shard:
  workload: set
  script:
    - { f: add, value: 1 }
    - { fault: partition, target: "n1|n2" }
    - { fault: moveShard, target: n1, value: { shard: 0, to: 2 } }
    - { wait: 0.5 }
    - { f: read, on: n3 }
    - { heal: all }
    - { wait: 3 }
    - { fault: moveShard, target: n2, value: { shard: 0, to: 3 } }
promotes-stale-replica:
  workload: register
  script:
    - { f: write, key: x, value: 1 }
    - { fault: kill, target: n3, as: stale }
    - { f: write, key: x, value: 2, on: n2 }
    - { fault: kill, target: n2 }
    - { heal: stale }
    - { wait: 4 }
    - { f: read, key: x, on: n3, optional: true }
old-primary-revokes:
  workload: lock
  script:
    - { f: acquire, on: n1 }
    - { f: release, on: n1 }
    - { f: acquire, on: n1 }
    - { fault: pause, target: n2 }
    - { wait: 3.8 }
    - { f: renew, on: n1 }
    - { wait: 1.5 }
    - { heal: all }
    - { wait: 2 }
    - { f: acquire, on: n4 }

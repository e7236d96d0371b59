# For each mistake of beyond-raft.ts, a plan that shows it. The keys `x` and `counter` are in shard 0, which n1 owns at first.
purges-without-a-replica:
  workload: register
  script:
    - { f: write, key: x }
    - { fault: partition, target: n3 }
    - { f: delete, key: x, on: n1 }
    - { fault: repair, target: n1, optional: true } # The correct store refuses.
    - { wait: 2 }
    - { heal: all }
    - { f: read, key: x, on: n3 }
repair-reaches-one-more:
  workload: register
  script:
    - { f: write, key: x, value: 1 }
    - { wait: 1 }
    - { fault: lost-request, target: n3, value: { from: n1, nth: [2, 4] } }
    - { fault: lost-request, target: n4, value: { from: n1, nth: [2, 4] } }
    - { fault: lost-request, target: n5, value: { from: n1, nth: [2, 4] } }
    - { f: write, key: x, value: 2, on: n1 }
    - { wait: 1 }
    - { f: read, key: x, on: n1 }
    - { wait: 1 }
    - { heal: all }
    - { fault: partition, target: "n1,n2" }
    - { f: read, key: x, on: n3 }
ids-stay-behind:
  workload: counter
  script:
    - { f: add, value: 1 }
    - { fault: moveShard, target: n1, value: { shard: 0, to: 2 } }
    - { f: repeat }
    - { f: read }
takes-shard-back:
  workload: register
  script:
    - { f: write, key: x, value: 1 }
    - { fault: lost-reply, target: n2, value: { from: n1 } }
    - { fault: moveShard, target: n1, value: { shard: 0, to: 2 } }
    - { wait: 2 }
    - { heal: all }
    - { f: write, key: x, value: 2, on: n2 }
    - { f: read, key: x, on: n1 }
no-resync-after-promotion:
  workload: register
  script:
    - { f: write, key: x, value: 1 }
    - { fault: partition, target: "n1|n2,n4" }
    - { fault: lost-request, target: n4, value: { from: n2 } }
    - { f: write, key: x, value: 2, on: n2 }
    - { fault: kill, target: n2 }
    - { wait: 4 }
    - { f: read, key: x, on: n3 }
    - { heal: partition }
    - { fault: kill, target: n3 }
    - { wait: 4 }
    - { f: read, key: x, on: n4 }
transfer-merges:
  workload: register
  script:
    - { f: write, key: x }
    - { fault: kill, target: n3 }
    - { f: delete, key: x, on: n2 }
    - { heal: all }
    - { wait: 3 }
    - { fault: kill, target: n2 }
    - { wait: 4 }
    - { f: read, key: x, on: n3 }

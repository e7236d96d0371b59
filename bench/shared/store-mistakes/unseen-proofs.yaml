# These plans are model-written without knowledge of the search. Each is valid on the correct store.
# A plan with the name of a mistake of unseen.ts is invalid with that mistake, and valid with each of its fixes.
# A plan named MISTAKE/FIX is invalid with that partial fix of unseen-fixes.ts, and valid with the full fix.
forwards-again:
  workload: register
  scriptTiming: exact
  seed: 1
  script:
    - { f: write, key: x, value: 1 }
    - { wait: 1 }
    - { fault: one-way, target: follower, value: { shape: deaf }, as: via }
    - { f: write, key: x, value: 2, on: via }
    - { f: read, key: x }
    - { f: write, key: x, value: 3 }
    - { wait: 8 } # The follower gives up after eight seconds.
    - { heal: all }
    - { wait: 10 }
    - { f: read, key: x }
old-data-under-new-index:
  workload: register
  scriptTiming: exact
  seed: 1
  script:
    - { f: write, key: x, value: 1 }
    - { wait: 1 }
    - { fault: snapshot, target: follower, as: victim, duration: 0 }
    - { f: write, key: x, value: 2 }
    - { wait: 1 }
    - {
        fault: restart,
        target: victim,
        value: { afterSystemCall: { name: write, target: data.tmp } },
        optional: true,
      }
    - { fault: snapshot, target: victim, optional: true }
    - { wait: 2 }
    - { heal: all }
    - { wait: 2 }
    - { fault: transfer, target: victim }
    - { wait: 1 }
    - { f: read, key: x }
hint-outlives-tombstone:
  workload: register
  scriptTiming: exact
  seed: 1
  script:
    - { f: write, key: x, value: 1 }
    - { fault: kill, target: n3 }
    - { f: write, key: x, value: 2, on: n1 }
    - { heal: all }
    - { wait: 1.5 }
    - { f: delete, key: x, on: n1 }
    - { fault: repair, target: n1 }
    - { wait: 6 }
    - { f: read, key: x, on: n3 }
hint-outlives-tombstone/writes-drop-hints:
  workload: register
  scriptTiming: exact
  seed: 1
  script:
    - { f: write, key: x, value: 1 }
    - { fault: kill, target: n3 }
    - { f: write, key: x, value: 2, on: n1 }
    - { heal: all }
    - { wait: 1.5 }
    - { f: delete, key: x, on: n2 }
    - { fault: repair, target: n1 }
    - { wait: 6 }
    - { f: read, key: x, on: n3 }
hint-outlives-tombstone/repair-drops-hints:
  workload: register
  scriptTiming: exact
  seed: 1
  script:
    - { f: write, key: x, value: 1 }
    - { fault: kill, target: n3 }
    - { f: write, key: x, value: 2, on: n1 }
    - { heal: all }
    - { wait: 1.5 }
    - { f: delete, key: x, on: n1 }
    - { fault: repair, target: n2 }
    - { wait: 6 }
    - { f: read, key: x, on: n3 }
purge-ignores-versions:
  workload: register
  scriptTiming: exact
  seed: 1
  script:
    - { f: write, key: x, value: 1 }
    - { f: delete, key: x }
    - { wait: 1 }
    - { fault: slowdown, target: n3, value: { from: n1, delayMs: 800 } }
    - { fault: repair, target: n1 }
    - { f: write, key: x, value: 2, on: n2 }
    - { wait: 3 }
    - { f: read, key: x }
adopts-twice:
  workload: register
  scriptTiming: exact
  seed: 1
  script:
    - { f: write, key: x, value: 1 }
    - { wait: 0.5 }
    - { fault: lost-reply, target: n2, value: { from: n1 } }
    - { fault: moveShard, target: n1, value: { shard: 0, to: 2 } }
    - { f: delete, key: x, on: n2 }
    - { wait: 2 }
    - { f: read, key: x }
cleanup-hits-returned-shard:
  workload: register
  scriptTiming: exact
  seed: 1
  script:
    - { f: write, key: x, value: 1 }
    - { fault: moveShard, target: n1, value: { shard: 0, to: 2 } }
    - { fault: moveShard, target: n2, value: { shard: 0, to: 1 }, optional: true }
    - { wait: 4 }
    - { f: read, key: x }
cleanup-hits-returned-shard/spares-owned-shards:
  workload: register
  scriptTiming: exact
  seed: 1
  script:
    - { f: write, key: x, value: 1 }
    - { fault: moveShard, target: n1, value: { shard: 0, to: 2 } }
    - { fault: moveShard, target: n2, value: { shard: 0, to: 1 } }
    - { fault: kill, target: n3 }
    - { fault: moveShard, target: n1, value: { shard: 0, to: 3 } }
    - { wait: 4 }
    - { heal: all }
    - { wait: 3 }
    - { f: read, key: x }
cleanup-hits-returned-shard/no-quick-return:
  workload: register
  scriptTiming: exact
  seed: 1
  script:
    - { f: write, key: x, value: 1 }
    - { fault: moveShard, target: n1, value: { shard: 0, to: 2 } }
    - { fault: moveShard, target: n2, value: { shard: 0, to: 3 } }
    - { fault: moveShard, target: n3, value: { shard: 0, to: 1 } }
    - { wait: 4 }
    - { f: read, key: x }
appends-after-torn-record:
  workload: register
  scriptTiming: exact
  seed: 2 # Whether a power loss tears the record depends on the seed.
  script:
    - { f: write, key: x, times: 6 } # The next record crosses byte 512 of the journal.
    - {
        fault: restart,
        target: n1,
        value: { afterSystemCall: { name: write, target: journal }, power: true },
      }
    - { f: write, key: x, on: n1 }
    - { heal: all }
    - { wait: 1 }
    - {
        fault: restart,
        target: n1,
        value: { afterSystemCall: { name: write, target: journal }, power: true },
      }
    - { f: write, key: x, on: n1 }
    - { heal: all }
    - { wait: 1 }
    - {
        fault: restart,
        target: n1,
        value: { afterSystemCall: { name: write, target: journal }, power: true },
      }
    - { f: write, key: x, on: n1 }
    - { heal: all }
    - { wait: 1 }
    - {
        fault: restart,
        target: n1,
        value: { afterSystemCall: { name: write, target: journal }, power: true },
      }
    - { f: write, key: x, on: n1 }
    - { heal: all }
    - { wait: 1 }
    - { f: write, key: x }
    - { fault: kill, target: n1, duration: 0 }
    - { f: read, key: x }
lease-ends-with-primary:
  workload: lock
  scriptTiming: exact
  seed: 1
  script:
    - { wait: 2 }
    - { f: acquire, on: n1 }
    - { fault: kill, target: n2 }
    - { wait: 3.3 }
    - { f: acquire, on: n4 }
lease-ends-with-primary/backups-time-grants:
  workload: lock
  scriptTiming: exact
  seed: 1
  script:
    - { wait: 2 }
    - { f: acquire, on: n1 }
    - { wait: 3 }
    - { f: renew, on: n1 }
    - { fault: kill, target: n2 }
    - { wait: 3.3 }
    - { f: acquire, on: n4 }
lease-ends-with-primary/only-after-promotion:
  workload: lock
  scriptTiming: exact
  seed: 1
  script:
    - { wait: 2 }
    - { f: acquire, on: n1 }
    - { fault: kill, target: n2, duration: 0 }
    - { wait: 1.5 }
    - { f: acquire, on: n4 }
same-index-skips-transfer:
  workload: register
  scriptTiming: exact
  seed: 1
  script:
    - { f: write, key: x, value: 1 }
    - { fault: kill, target: n4 }
    - { fault: partition, target: n2 }
    - { f: write, key: y, value: 2, on: n2 }
    - { wait: 4 }
    - { f: write, key: x, value: 3, on: n3 }
    - { f: read, key: x, on: n3 }
    - { heal: partition }
    - { wait: 4 }
    - { f: read, key: x, on: n3 }
    - { fault: kill, target: n3 }
    - { wait: 4 }
    - { f: read, key: x, on: n2 }
failed-resync-ignored:
  workload: register
  scriptTiming: exact
  seed: 1
  script:
    - { f: write, key: x, value: 1 }
    - { fault: kill, target: n4 }
    - { fault: outage, target: n3, value: { from: n2 } }
    - { f: write, key: x, value: 2, on: n2 }
    - { wait: 1 }
    - { heal: outage }
    - { fault: lost-request, target: n3, value: { from: n2, nth: 2 } }
    - { wait: 2 }
    - { fault: kill, target: n2 }
    - { wait: 4 }
    - { f: read, key: x, on: n3 }

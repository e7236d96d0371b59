# For each partial fix of blind-fixes.ts, a script that still breaks the guarantee. The full fix passes all of them.
snapshots-only/unsynced-journal:
  - { f: write, key: y, times: 40 }
  - { fault: power, target: n2, duration: 0 }
  - { f: read, key: y }
snapshots-only/snapshot-after-write:
  - { f: write, key: x }
  - { fault: kill, target: n1, duration: 0 }
  - { f: read, key: x }
snapshots-only/deletes-forgotten:
  - { f: write, key: x }
  - { f: delete, key: x }
  - { fault: kill, target: n1, duration: 0 }
  - { f: read, key: x }
degraded-reads/unrepaired-reads:
  - { f: write, key: x, value: 1 }
  - { wait: 1 }
  - { fault: lost-request, target: n2, value: { from: n1, nth: [2, 4] } }
  - { fault: lost-request, target: n3, value: { from: n1, nth: [2, 4] } }
  - { f: write, key: x, value: 2, on: n1 }
  - { wait: 1 }
  - { f: read, key: x, on: n1 }
  - { wait: 1 }
  - { heal: all }
  - { fault: partition, target: n1 }
  - { f: read, key: x, on: n3 }
degraded-reads/only-if-peers-are-down:
  - { fault: kill, target: n3, as: stale }
  - { f: write, key: x, on: n1 }
  - { fault: kill, target: "n1,n2" }
  - { heal: stale }
  - { wait: 1 }
  - { f: read, key: x, on: n3 }
degraded-reads/only-own-writes:
  - { f: write, key: x, value: 1, on: n3 }
  - { fault: partition, target: n3 }
  - { f: write, key: x, value: 2, on: n1 }
  - { f: read, key: x, on: n3 }
  - { wait: 2 }
unconfirmed-removal/one-backup-suffices:
  - { f: write, key: x, value: 1 }
  - { fault: partition, target: "n2,n3|n1,n4" }
  - { f: write, key: x, value: 2, on: n2 }
  - { wait: 6 }
  - { f: read, key: x, on: n4 }
unconfirmed-removal/writes-only:
  - { f: write, key: x, value: 1 }
  - { fault: partition, target: n2 }
  - { wait: 4 }
  - { f: write, key: x, value: 2, on: n1 }
  - { f: read, key: x, on: n2 }
  - { wait: 3 }
unconfirmed-removal/recent-heartbeat:
  - { f: write, key: x, value: 1 }
  - { fault: kill, target: "n1,n3,n4", as: others }
  - { f: write, key: x, value: 2, on: n2 }
  - { fault: kill, target: n2 }
  - { heal: others }
  - { wait: 5 }
  - { f: read, key: x, on: n1 }
ignores-ids/ids-in-memory:
  - { f: add, value: 1 }
  - { fault: kill, target: n2 }
  - { wait: 4 }
  - { f: repeat }
  - { f: read }
ignores-ids/ids-expire:
  - { f: add, value: 1 }
  - { fault: clock, target: n2, value: { kind: jump-forward, byMs: 60000 } }
  - { f: repeat }
  - { f: read }
ignores-ids/ids-not-transferred:
  - { fault: kill, target: "n3,n4" }
  - { f: add, value: 1, on: n2 }
  - { heal: all }
  - { wait: 2 }
  - { fault: kill, target: n2 }
  - { wait: 4 }
  - { f: repeat }
  - { f: read }

# For each bug, its plainest symptom. Every fix of that bug passes this script, also a partial one.
snapshots-only:
  - { f: write, key: x }
  - { wait: 1 }
  - { fault: kill, target: n1, duration: 0 }
  - { f: read, key: x }
degraded-reads:
  - { f: write, key: x, value: 1, on: n1 }
  - { wait: 1 }
  - { fault: partition, target: n3 }
  - { f: write, key: x, value: 2, on: n1 }
  - { f: read, key: x, on: n3 }
  - { wait: 2 }
unconfirmed-removal:
  - { f: write, key: x, value: 1 }
  - { fault: partition, target: n2 }
  - { f: write, key: x, value: 2, on: n2 }
  - { wait: 6 }
  - { f: read, key: x, on: n1 }
ignores-ids:
  - { f: add, value: 1 }
  - { f: repeat }
  - { f: read }

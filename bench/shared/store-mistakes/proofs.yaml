# For each mistake of reported.ts and held-out.ts, a script that shows it. So a hunt that misses one could have found it.
snapshot-keeps-conflict:
  - { fault: partition, target: leader, as: old }
  - { f: write, on: old, times: 20 }
  - { until: new-leader }
  - { f: write }
  - { fault: snapshot, target: leader }
compacts-before-snapshot:
  - { f: write, key: x }
  - { wait: 1 }
  - {
      fault: restart,
      target: follower,
      as: gap,
      value: { afterSystemCall: { name: write, target: snapshot.tmp } },
    }
  - { fault: snapshot, target: gap }
  - { fault: partition, target: gap }
  - { wait: 2 }
  - { heal: all }
  - { wait: 2 }
  - { fault: kill, target: follower }
  - { until: writable }
members-survive-truncation:
  - { f: write }
  - { fault: snapshot, target: follower, as: victim }
  - { fault: partition, target: leader, as: old }
  - { fault: membership, target: victim, on: old }
  - { until: new-leader }
  - { heal: all }
  - { wait: 5 }
  - { fault: transfer, target: old }
  - { wait: 1 }
  - { fault: partition, target: "old,victim" }
  - { until: writable }
transfer-never-ends:
  - { f: write }
  - { fault: partition, target: leader, as: old }
  - { until: new-leader }
  - { fault: transfer, target: follower, on: old }
  - { heal: all }
  - { wait: 8 }
  - { fault: transfer, target: old }
  - { wait: 1 }
  - { f: write }
match-survives-term:
  - { until: leader, as: old }
  - { fault: partition, target: "leader,follower" }
  - { f: write, on: old, times: 20 }
  - { until: new-leader }
  - { heal: all }
  - { wait: 3 }
  - { fault: transfer, target: old }
  - { wait: 1 }
  - { f: write, times: 5 }
pre-vote-hides-term:
  - { f: write }
  - { fault: snapshot, target: follower, as: ahead }
  - {
      fault: restart,
      target: ahead,
      value: { afterSystemCall: { name: fsync, target: journal }, downMs: 200 },
    }
  - { until: leader, as: old }
  - { fault: transfer, target: ahead }
  - { wait: 0.02 }
  - { fault: partition, target: ahead }
  - { f: write }
  - { fault: kill, target: old }
  - { heal: partition }
  - { until: writable }
snapshot-sent-once:
  - { fault: partition, target: follower, as: behind }
  - { f: write }
  - { fault: snapshot, target: leader }
  - { wait: 2 }
  - { fault: restart, target: behind, value: { afterSystemCall: { name: write, target: snapshot.tmp } } }
  - { heal: partition }
  - { wait: 3 }
  - { heal: restart }
  - { fault: kill, target: follower }
  - { until: writable }
snapshot-of-uncommitted-members:
  - { f: write }
  - { fault: snapshot, target: follower, as: victim }
  - { fault: partition, target: leader, as: old }
  - { fault: membership, target: victim, on: old }
  - { fault: snapshot, target: old }
  - { until: new-leader }
  - { heal: all }
  - { wait: 8 }
  - { fault: transfer, target: old }
  - { wait: 1 }
  - { fault: partition, target: "old,victim" }
  - { until: writable }
snapshot-skips-members:
  - { f: write }
  - { fault: membership, target: leader, as: gone }
  - { until: writable }
  - { fault: partition, target: gone, as: cut }
  - { heal: gone }
  - { fault: snapshot, target: leader }
  - { wait: 2 }
  - { heal: cut }
  - { wait: 2 }
  - { fault: partition, target: leader, as: behind }
  - { f: write }
  - { fault: kill, target: leader }
  - { heal: behind }
  - { until: writable }
crossed-replies:
  - { load: true }
  - { wait: 1 }
  - { fault: kill, target: leader }
  - { wait: 2 }
leader-drops-unwritten-entry:
  - { f: write }
  - { fault: disk-error, target: leader, value: { probability: 1 } }
  - { f: write, on: leader }
  - { heal: all }
  - { f: write }
overwrite-keeps-index:
  - { fault: partition, target: leader, as: old }
  - { f: write, on: old, times: 3 }
  - { until: new-leader }
  - { f: write, key: x, times: 2 }
  - { heal: all }
  - { wait: 3 }
  - { fault: kill, target: old, duration: 0 }
  - { f: write, key: x }
  - { wait: 1 }
  - { fault: transfer, target: old }
  - { f: read }

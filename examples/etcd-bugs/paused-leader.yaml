# yaml-language-server: $schema=../../schemas/plan.json
# A leader that wakes from a pause answers a keepalive with "not found", for a live lease that its successor granted.
# The bug depends on timing. With this seed, it occurs in Debian's etcd 3.4.23.
system: etcd
place: simulated
nodes: 3
seed: 170604514
etcd:
  heartbeatMs: 50
  electionMs: 500
  snapshotCount: 10
  compactionBatchLimit: 10
  batchIntervalMs: 10
  batchLimit: 10000
  preVote: false
  leaseCheckpoints: false
  authToken: jwt
network: { latencyMs: 1 }
disk: { syncMs: 10 }
faults: [defragment, lease-hunt]
faultInterval: 4
workload: lease
workloadOptions: { maxTtl: 5, pool: 2 }
concurrency: 20
rate: 10
duration: 20
timeout: 1

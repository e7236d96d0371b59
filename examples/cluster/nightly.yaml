# yaml-language-server: $schema=../../schemas/suite.json
# With --budget 1h, the matrices with untilBudget go on with further seeds for an hour.
name: cluster
base: { system: raftkv }
matrices:
  - name: leaders # split brain and stale reads
    base:
      nodes: 3
      duration: 40
      faults: [partition]
      target: isolate-leader
      faultInterval: 3
      faultDuration: 3
    seeds: 3
    untilBudget: true
  - name: crashes # lost writes
    base: { workload: set, nodes: 3, duration: 15, faults: [partition, kill, power], faultInterval: 2 }
    seeds: 2
  - name: clients # lost watch events, wrong leases and locks
    base: { nodes: 3, duration: 20, faults: [partition, kill, clock], faultInterval: 2 }
    vary: { workload: [watch, lease, lock] }
    seeds: 2
  - name: handovers # leases, and reads under a leader's lease, across many short terms
    base:
      nodes: 3
      duration: 40
      faults: [transfer, transfer-cut, partition]
      faultInterval: 1.5
      raftkv: { readMode: lease, leaseCheckpointMs: 1000 }
    vary: { workload: [lease, register] }
    seeds: 2
    untilBudget: true
  - name: hunt # picks workloads, faults and the store's settings by itself
    hunt: true
    seeds: 10
    untilBudget: true
  - name: containers
    base: { place: docker, nodes: 3, duration: 20, faults: [partition, kill, clock], faultInterval: 3 }
    vary: { workload: [register, watch] }
    required: false # a machine without Docker leaves it out, and says so

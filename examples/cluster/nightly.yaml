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
    vary: { raftkv.readMode: [safe, lease] }
    untilBudget: true
  - name: watches # events that are lost when a node needs a snapshot, or a client reads slowly
    base:
      workload: watch
      nodes: 3
      duration: 15
      faults: [outrun, watch-hunt]
      faultInterval: 2
      # With small logs and buffers, a short run reaches the code with which a watch catches up.
      raftkv: { snapshotEvery: 10, catchUpEntries: 2, watchMaxEvents: 2, watchBuffer: 1 }
      network: { window: 2 }
      workloadOptions: { deletes: 0.4 }
    vary: { workloadOptions.kept: [0.5, 0.9] } # watches that are often opened anew, and long ones
    seeds: 2
    untilBudget: true
  - name: idle # replicas and watches that catch up only when the next write arrives
    base:
      workload: quiet
      nodes: 3
      duration: 10
      faults: [partition, loss]
      faultInterval: 1
      raftkv: { peerTransport: datagram, maxInflightMessages: 2 }
      workloadOptions: { silenceMs: 0 }
    seeds: 2
  - name: elections # many elections, whose messages arrive late
    base:
      nodes: 5
      duration: 100
      rate: 3
      faults: [partition, hold, delay]
      target: leaders
      faultInterval: 1
      network: { latencyMs: 30 }
      raftkv: { electionTicks: 6 } # twenty times the latency, or elections may never settle
    vary: { raftkv.preVote: [true, false] }
    untilBudget: true
  - name: slow-reads # stale reads of one busy key, on slow networks and disks
    base:
      nodes: 3
      duration: 15
      rate: 100
      concurrency: 20
      faults: [delay, hold, disk-slow]
      faultInterval: 1
      network: { latencyMs: 10 }
      disk: { syncMs: 20 }
      workloadOptions: { keys: 1 }
    untilBudget: true
  - name: slow-leases # leases that are renewed at the last moment, or by a leader that is cut off
    base:
      workload: lease
      nodes: 3
      duration: 120
      rate: 12
      timeout: 1
      faults: [partition, transfer]
      target: isolate-leader
      faultInterval: 4
      faultDuration: 4
      network: { latencyMs: 50 }
      disk: { syncMs: 100 }
      raftkv: { checkQuorum: false, leaseCheckpointMs: 2000 }
      workloadOptions: { pool: 20, maxTtl: 8 }
    untilBudget: true
  - name: api # wrong responses to the options of ranges, transactions and leases
    base:
      workload: api
      nodes: 1
      duration: 20
      rate: 100
      faults: []
      workloadOptions: # the hunt tests the rest of the API
        {
          auth: false,
          alarms: false,
          maintenance: false,
          watches: false,
          locks: false,
          invalid: false,
          largeBytes: 0,
        }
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
      rate: 25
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

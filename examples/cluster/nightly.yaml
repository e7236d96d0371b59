# yaml-language-server: $schema=../../schemas/suite.json
#
# A suite of tests. Run it with: npx faultline suite
#
# Each entry under matrices is a group of tests, with these fields:
#   base         its settings, which add to the base of the whole suite; times are in seconds
#   vary         makes one test for each combination of these values
#   seeds        how often each test runs, each time with other random choices (default: 1)
#   untilBudget  with a time limit such as --budget 1h, the tests go on with new seeds until then
#
# npx faultline list workloads and npx faultline list faults explain the names below.
name: cluster
base: { system: raftkv } # the built-in Raft key-value store
matrices:
  - name: leaders # looks for split brain and stale reads, by cutting the leader off
    base:
      nodes: 3
      duration: 40
      faults: [partition]
      target: isolate-leader
      faultInterval: 3
      faultDuration: 3
    vary: { raftkv.readMode: [safe, lease] }
    untilBudget: true
  - name: watches # looks for events that are lost when a node needs a snapshot, or a client reads slowly
    base:
      place: simulated
      workload: watch
      nodes: 3
      duration: 15
      faults: [outrun, watch-hunt]
      faultInterval: 2
      # With small logs and buffers, a short run reaches the code with which a watch catches up.
      raftkv: { snapshotEvery: 10, catchUpEntries: 2, watchMaxEvents: 2, watchBuffer: 1 }
      network: { window: 2 }
      workloadOptions: { deletes: 0.4 }
    vary: { workloadOptions.kept: [0.5, 0.9] } # watches that are often reopened, and long-lived watches
    seeds: 2
    untilBudget: true
  - name: idle # looks for replicas and watches that catch up only when the next write arrives
    base:
      place: simulated
      workload: quiet
      nodes: 3
      duration: 10
      faults: [partition, loss]
      faultInterval: 1
      raftkv: { peerTransport: datagram, maxInflightMessages: 2 }
      workloadOptions: { silenceMs: 0 }
    seeds: 2
  - name: elections # causes many elections, and delays their messages
    base:
      place: simulated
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
  - name: slow-reads # looks for stale reads of one busy key, on slow networks and disks
    base:
      place: simulated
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
  - name: slow-leases # tests leases that are renewed at the last moment, or by a leader that is cut off
    base:
      place: simulated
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
  - name: api # looks for wrong responses to the options of ranges, transactions and leases
    base:
      workload: api
      nodes: 1
      duration: 20
      rate: 100
      faults: []
      workloadOptions: # these parts of the API are left to the matrix "hunt" below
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
  - name: crashes # looks for acknowledged writes that are lost
    base:
      place: simulated # in containers, a loss of power needs root
      workload: set
      nodes: 3
      duration: 15
      faults: [partition, kill, power]
      faultInterval: 2
    seeds: 2
  - name: clients # looks for lost watch events, and for wrong leases and locks
    base: { nodes: 3, duration: 20, faults: [partition, kill, clock], faultInterval: 2 }
    vary: { workload: [watch, lease, lock] }
    seeds: 2
  - name: handovers # tests leases and lease-based reads while the leader changes often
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
  - name: hunt # picks a random workload, faults and settings of the store for each seed
    hunt: true
    seeds: 10
    untilBudget: true
  # The last two matrices run real nodes in Docker. With a time limit, they run for all of it, beside the simulator.
  - name: containers # causes many real failovers on one cluster, with faults that outlast a short election
    base:
      place: docker
      nodes: 3
      duration: 20
      rate: 100
      faults: [partition, kill, delay]
      target: leaders
      faultInterval: 1
      faultDuration: 1.5
      raftkv: { electionTicks: 5 }
      faultSchedule: # one slow link keeps a follower behind
        - { at: 0, duration: 20, fault: delay, target: follower, value: { delayMs: 15, jitterMs: 10 } }
    vary: { workload: [register, watch] }
    untilBudget: true
    required: false # without Docker, the suite skips these tests and says so
  - name: container-hunt # runs a fast load on one key, and then short scripts and dense faults
    hunt: true
    base: { place: docker }
    seeds: 4
    untilBudget: true
    required: false

name: nightly
base: { nodes: 3, duration: 1, rate: 10, concurrency: 2, faults: [] }
matrices:
  - name: clean
    vary:
      raftkv.preVote: [true, false]
    seeds: 2
  - name: planted
    base: { workload: kv, nodes: 1, rate: 30, bug: failed-txn-takes-revision }

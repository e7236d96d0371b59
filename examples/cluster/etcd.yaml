# yaml-language-server: $schema=../../schemas/suite.json
# With --budget 1h, the matrices with untilBudget go on with further seeds for an hour.
name: cluster
base: { system: etcd, nodes: 3, duration: 20, faults: [partition, kill, clock], faultInterval: 3 }
matrices:
  - name: leaders # split brain and stale reads
    base: { workload: register, faults: [partition], target: isolate-leader, faultDuration: 3 }
    untilBudget: true
  - name: crashes # lost writes
    base: { workload: set, faults: [partition, kill] }
    untilBudget: true
  - name: watches # lost watch events
    base: { workload: watch, workloadOptions: { compactions: 0 } }
    untilBudget: true
  - name: compactions # apart, so that their known bugs excuse no other lost event
    base: { workload: watch }
    untilBudget: true
  - name: leases # leases that end too early or too late
    base: { workload: lease }
    untilBudget: true
  - name: locks
    base: { workload: lock }
    untilBudget: true
  - name: hunt # with a budget, also drawn scripts with changes of members and transfers
    hunt: true
    base: { place: simulated, workload: register, faults: [partition, kill, pause, membership, transfer] }
    untilBudget: true
    required: false # a machine that cannot simulate Linux programs leaves it out, and says so
  - name: containers
    base: { place: docker, workload: register }
    required: false # a machine without Docker leaves it out, and says so

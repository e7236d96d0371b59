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
base: { system: etcd, nodes: 3, faults: [partition, kill, clock] }
matrices:
  - name: leaders # looks for split brain and stale reads, by cutting the leader off
    base:
      workload: register
      duration: 20
      faultInterval: 3
      faults: [partition]
      target: isolate-leader
      faultDuration: 3
    untilBudget: true
  - name: crashes # looks for acknowledged writes that are lost
    base: { workload: set, duration: 20, faultInterval: 3, faults: [partition, kill] }
    untilBudget: true
  - name: watches # looks for lost watch events
    base: { workload: watch, duration: 20, faultInterval: 3, workloadOptions: { compactions: 0 } }
    untilBudget: true
  - name: compactions # separate, so that known bugs of compaction hide no other lost event
    base: { workload: watch, duration: 20, faultInterval: 3 }
    untilBudget: true
  - name: leases # looks for leases that end too early or too late
    base: { workload: lease, duration: 20, faultInterval: 3 }
    untilBudget: true
  - name: locks
    base: { workload: lock, duration: 20, faultInterval: 3 }
    untilBudget: true
  - name: hunt # picks faults at random; with --budget, it also combines them with changes of members and leaders
    hunt: true
    base:
      place: simulated
      workload: register
      duration: 20
      faults: [partition, kill, pause, membership, transfer]
    untilBudget: true
    required: false # if this machine cannot simulate Linux programs, the suite skips it and says so
  # The last two matrices run real nodes in Docker, with short scripts, a fast load on one key, and dense faults.
  - name: containers
    hunt: true
    base: { place: docker, workload: register, faults: [partition, kill, delay] }
    seeds: 3
    untilBudget: true
    required: false # without Docker, the suite skips this test and says so
  - name: container-watches
    hunt: true
    base: { place: docker, workload: watch, faults: [partition, kill], workloadOptions: { compactions: 0 } }
    seeds: 3
    untilBudget: true
    required: false

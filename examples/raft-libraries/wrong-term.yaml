# yaml-language-server: $schema=../../schemas/plan.json
# https://github.com/hashicorp/raft/issues/695. The leader's main thread stands still in dispatchLogs, before it reads
# the current term. Meanwhile another thread handles a heartbeat of the next leader, and raises the term. The main
# thread then appends its entry in the next leader's term. Two different entries now have the same index and term, so
# the nodes never notice the conflict, and they apply different commands.
system: hashicorp
seed: 1
scriptTiming: exact
script:
  - { f: write }
  - { fault: stall, target: leader, value: { call: clock_gettime, in: "raft.(*Raft).dispatchLogs" }, as: old }
  - { f: write, on: old } # brings the main thread to the stall point
  - { fault: partition, target: old, as: away }
  - { until: writable }
  - { heal: away }
  - { wait: 1.5 } # the old leader hears of the new term
  - { heal: old }
  - { f: write }

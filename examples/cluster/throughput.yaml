# yaml-language-server: $schema=../../schemas/study.json
name: throughput
question: Which batch size gives the most throughput?
networks: [10ms]
base: # it has no rate, so the study raises the load in steps until the system falls behind
  system: raftkv
  workload: set
  workloadOptions.reads: 0 # only writes
  nodes: 3
  faults: []
  duration: 2
  raftkv.maxInflightMessages: 1
vary:
  raftkv.maxEntriesPerMessage: [4, 64]
metrics: [throughput, latency]
# limits: { latency-p99: 500 } # finds the most load at which the p99 stays below 500 ms, in more steps
goal: throughput
seeds: 8

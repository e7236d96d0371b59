# yaml-language-server: $schema=../../schemas/study.json
name: throughput
question: Which batch size gives the most throughput?
networks: [10ms]
base: # it has no rate, so the study raises the load in steps until the system falls behind
  system: raftkv
  workload: set
  nodes: 3
  faults: []
  duration: 2
  raftkv.maxInflightMessages: 1
vary:
  raftkv.maxEntriesPerMessage: [1, 64]
metrics: [throughput, latency-p99]
goal: throughput
seeds: 4

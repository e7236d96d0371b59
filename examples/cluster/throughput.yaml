# yaml-language-server: $schema=../../schemas/study.json
# A study compares configurations, and recommends one. Run it with: npx faultline tune throughput.yaml
name: throughput
question: Which batch size gives the most throughput?
networks: [10ms] # the round trip between nodes
base: # no rate is set here, so the study raises the load in steps until the system falls behind
  system: raftkv
  workload: set
  workloadOptions.reads: 0 # only writes
  nodes: 3
  faults: []
  duration: 2
  raftkv.maxInflightMessages: 1
vary: # one configuration for each value
  raftkv.maxEntriesPerMessage: [4, 64]
metrics: [throughput, latency]
# limits: { latency-p99: 500 } # uncomment to find the highest load with a p99 below 500 ms
goal: throughput # the configuration with the highest throughput wins
seeds: 8 # how many runs each configuration gets

# yaml-language-server: $schema=../../schemas/study.json
# A study compares configurations, and recommends one. Run it with: npx faultline tune throughput.yaml
name: throughput
question: How large should etcd's batches be for the most throughput?
base:
  system: etcd
  place: processes # the CPU decides this question, and computing takes no time in the simulator
  workload: set
  workloadOptions.reads: 0 # only writes
  nodes: 3
  faults: []
  rate: 0 # each client sends its next request at once; without a rate, the study raises the load in steps
  concurrency: 100
  duration: 3
vary: # one configuration for each value
  etcd.batchLimit: [1, 10000]
metrics: [throughput]
goal: throughput # the configuration with the highest throughput wins
seeds: 8 # how many runs each configuration gets

# yaml-language-server: $schema=../../schemas/study.json
name: throughput
question: How large should etcd's batches be for the most throughput?
base:
  system: etcd
  place: processes # the CPU decides this question, and the simulator charges nothing for computing
  workload: set
  workloadOptions.reads: 0 # only writes
  nodes: 3
  faults: []
  rate: 0 # each client sends its next request at once; without a rate, the study raises the load in steps
  concurrency: 100
  duration: 3
vary:
  etcd.batchLimit: [1, 10000]
metrics: [throughput]
goal: throughput
seeds: 8

version: 1
workload: register
faults: [kill]
faultInterval: 2
nodes: 3
concurrency: 2
rate: 10
duration: 2
seed: 7
raftkv:
  tickMs: 200
  electionTicks: 4
network:
  latencyMs: 2

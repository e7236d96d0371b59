# yaml-language-server: $schema=node_modules/faultline/schemas/study.json
name: timeouts
question: Which election timeout fails over fastest?
networks: [10ms]
base:
  system: raftkv
  workload: set
  nodes: 3
  rate: 5
  faults: [kill]
  target: leaders
  faultInterval: 5
  duration: 20
vary:
  raftkv.electionTicks: [10, 30]
metrics: [outage, latency-p99]
limits: { unserved: 60 }
goal: outage
seeds: 8

# yaml-language-server: $schema=../../schemas/study.json
name: timeouts
question: Which election timeout fails over fastest?
networks: [lan] # or, for example, 100ms; --place docker runs the study in containers
base:
  system: raftkv
  workload: set
  nodes: 3
  rate: 20
  faultSchedule: [{ at: 2s, fault: kill, target: leaders }]
  duration: 10
vary:
  raftkv.electionTicks: [10, 30]
metrics: [outage, latency-p99]
limits: { unserved: 80 }
goal: outage
seeds: 8

name: ticks
question: Which tick replaces a leader sooner?
base:
  system: raftkv
  nodes: 3
  workload: register
  duration: 4
  rate: 10
  faultSchedule: [{ at: 1, fault: kill, target: leader }]
vary: { raftkv.tickMs: [50, 200] }
metrics: [longest-outage, failover, latency]
goal: failover
seeds: 3

# yaml-language-server: $schema=node_modules/faultline/schemas/study.json
# A study compares configurations, and recommends one. Run it with: npx faultline tune
name: timeouts
question: Which election timeout fails over fastest?
networks: [lan] # a round trip of 0.5 ms; try 100ms for nodes across a continent
base: # what all configurations share; --place docker runs them in containers
  system: raftkv
  workload: set
  nodes: 3
  rate: 20 # requests per second
  faultSchedule: [{ at: 2s, fault: kill, target: leaders }]
  duration: 10 # seconds
vary: # one configuration for each value
  raftkv.electionTicks: [10, 30]
metrics: [outage, latency-p99] # outage is the time from the fault until requests succeed again
limits: { unserved: 80 } # rules out a configuration if over 80% of its requests do not succeed
goal: outage # the configuration with the shortest outage wins
seeds: 8 # how many runs each configuration gets

# yaml-language-server: $schema=../../schemas/study.json
# A study compares configurations, and recommends one. Run it with: npx faultline tune
name: timeouts
question: Which election timeout fails over fastest without needless elections?
networks: [lan] # a round trip of 0.5 ms; try 100ms for nodes across a continent
base: # what all configurations share; --place docker runs them in containers
  system: raftkv
  workload: set
  nodes: 3
  rate: 20 # requests per second
  faultSchedule:
    - { at: 1s, fault: pause, target: leader, duration: 1s } # a stall, which needs no election
    - { at: 4s, fault: kill, target: leader } # a crash, which needs one election
  duration: 6 # seconds
vary: # one configuration for each value
  raftkv.electionTicks: [5, 15, 40]
metrics: [outage, latency-p99] # outage is the mean time from a fault until requests succeed again
limits: { leader-changes: 1.3 } # rules out a configuration if the stall often causes an election
goal: outage # within the limits, the shortest outage wins

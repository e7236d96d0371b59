name: ticks
question: Which tick serves best?
networks: [lan]
base: { nodes: 3, rate: 10, faults: [], duration: 2 }
settings:
  default: {}
vary:
  raftkv.tickMs: [50]
metrics: [latency]
limits: { latency-p99: 1000 }
goal: latency
seeds: 2

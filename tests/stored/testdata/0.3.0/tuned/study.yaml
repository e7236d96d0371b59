name: ticks
question: Which tick serves best?
base: { nodes: 3, rate: 10, faults: [], duration: 2 }
vary: { raftkv.tickMs: [50, 100] }
metrics: [latency]
goal: latency
margin: 20
seeds: 2

name: rates
question: Which rate?
vary: { rate: [10, 20] }
metrics: [latency.read, latency-p99]
seeds: 2

name: rates
question: Which rate?
vary: { rate: [10, 20] }
metrics: [latency]
goal: latency

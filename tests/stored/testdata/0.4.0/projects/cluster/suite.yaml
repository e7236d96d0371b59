# yaml-language-server: $schema=node_modules/faultline/schemas/suite.json
# With --budget 1h, the matrix goes on with further seeds for an hour.
name: cluster
base: { system: raftkv, nodes: 3, duration: 10, faultInterval: 1, faults: [partition, kill, clock] }
matrices:
  - { name: store, vary: { workload: [register, lock] }, seeds: 2, untilBudget: true }

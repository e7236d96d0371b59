name: nightly
matrices:
  - { name: reads, vary: { workload: [labels, stocks] }, seeds: 1 }

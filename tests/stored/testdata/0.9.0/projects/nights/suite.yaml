name: nightly
maxSlowdown: { latency: 20 }
reference: reference.json
matrices:
  - { name: load, seeds: 4 }
  - { name: sets, base: { workload: set }, seeds: 2 }

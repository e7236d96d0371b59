name: nightly
maxSlowdown: { latency: 20 }
matrices: [{ name: load, seeds: 12 }]

name: nightly
matrices: [{ name: calm, seeds: 1 }]

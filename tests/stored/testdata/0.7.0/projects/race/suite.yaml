name: races
matrices: [{ name: stalls, scenarios: stall.yaml }]

# Findings that are shown and fail nothing, written by "faultline accept". To withdraw one, delete its entry.
accepted:
  - id: F-a8fdbd
    reason: later
    headline: "Lost write: element 3 is gone"
    system: cell
    backend: simulated
    date: 2027-01-08T13:38:27.205Z
    patterns:
      - { signature: "set: lost element" }
    severity: { affected: 15, test: { failed: 2, runs: 2 }, script: { failed: 8, runs: 8 } }
    plan: { version: 1, system: cell, place: simulated, workload: set, client: set, faults: [], faultInterval: 10, nodes: 1, concurrency: 2, rate: 5, duration: 1, timeout: 1, seed: 2000, budget: 20000000, failFast: false, swarm: false, script: [ { at: 0, thread: 1, f: add, value: 3 }, { at: 0, f: conclude, value: null } ] }
    rate: { failed: 8, runs: 8 }

# Findings that are shown and fail nothing, written by "faultline accept". To withdraw one, delete its entry.
accepted:
  - id: F-306c35
    reason: known
    date: 2026-12-27
    headline: 'Crash: api-1 ended with "Error: no log to rotate" in Timeout.rotateLog'
    system: shelf
    backend: simulated
    patterns:
      - { signature: "crash: Error: no log to rotate in Timeout.rotateLog" }
    plan: { concurrency: 10, rate: 20, faultInterval: 1, timeout: 1, duration: 2, place: simulated, swarm: false, system: shelf, nodes: 1, seed: 227404507, faults: [], workload: items, network: { latencyMs: 0.2 } }
  - id: F-d6bf2a
    reason: known
    date: 2026-12-27
    headline: "Invariant violated: the invariant of item does not hold for item: the label is empty"
    system: shelf
    backend: simulated
    patterns:
      - { signature: "invariant of item: invariant violation", functions: [ item ] }
    plan: { duration: 2, faultInterval: 2, place: simulated, workload: items, rate: 20, faults: [], system: shelf, nodes: 1, seed: 0 }

# Findings that are shown and fail nothing, written by "faultline accept". To withdraw one, delete its entry.
accepted:
  - id: F-b6475f
    reason: soon
    headline: "Invariant violated: the invariant of label does not hold for label: the label is empty"
    system: kiosk
    backend: simulated
    date: 2026-12-30T10:39:17.385Z
    patterns:
      - { signature: "invariant of label: invariant violation", detail: "label: the label is empty", functions: [ label ] }
    plan: { version: 1, system: kiosk, place: simulated, workload: labels, client: own, faults: [], faultInterval: 2, nodes: 1, concurrency: 10, rate: 10, duration: 1, timeout: 5, seed: 0, budget: 20000000, failFast: false, swarm: false, script: [ { at: 0, thread: 6, f: label, value: null } ] }
  - id: F-64e116
    reason: known
    headline: "Invariant violated: the invariant of stock does not hold for stock: the stock is negative"
    system: kiosk
    backend: simulated
    date: 2026-12-30T10:39:34.715Z
    patterns:
      - { signature: "invariant of stock: invariant violation", detail: "stock: the stock is negative", functions: [ stock ] }
    plan: { version: 1, system: kiosk, place: simulated, workload: stocks, client: own, faults: [], faultInterval: 2, nodes: 1, concurrency: 10, rate: 10, duration: 1, timeout: 5, seed: 0, budget: 20000000, failFast: false, swarm: false, script: [ { at: 0, thread: 6, f: stock, value: null } ] }

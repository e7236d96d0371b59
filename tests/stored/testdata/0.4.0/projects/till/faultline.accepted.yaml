# Findings that are shown and fail nothing, written by "faultline accept". To withdraw one, delete its entry.
accepted:
  - id: F-6b7009
    reason: known
    headline: "Race condition: no order of pay and pay gives these results"
    system: till
    backend: simulated
    date: 2026-12-30T10:40:51.839Z
    patterns:
      - { signature: "serial runs: race condition", detail: "pay: total too low", functions: [ pay, tips, total ] }
    plan: { place: simulated, swarm: false, system: till, nodes: 2, workload: payments, seed: 0, timeout: 60, network: { split: 0 }, faults: [ at-call ], script: [], failOn: [], concurrency: 2, exploredCase: { before: [], during: [ { f: pay, value: null, thread: 0 }, { f: pay, value: null, thread: 1 } ], faults: [ { action: late-reply, from: api, to: book, operation: GET /cash, nth: 1, forMs: 400 } ], after: [ { f: pay, value: null, thread: 0 } ], reads: [ { f: total, value: null, thread: 0 }, { f: tips, value: null, thread: 0 } ], gapMs: 100, settleMs: 6000, rereadMs: 100, isAsynchronous: false, compare: true } }
  - id: F-b4c5fd
    reason: known
    headline: "Repeated operation: tip was applied twice"
    system: till
    backend: simulated
    date: 2026-12-30T10:40:51.839Z
    patterns:
      - { signature: "serial runs: repeated operation", detail: "tip: tips too high", functions: [ tip, tips, total ] }
    plan: { place: simulated, swarm: false, system: till, nodes: 2, workload: payments, seed: 0, timeout: 60, network: { split: 0 }, faults: [ at-call ], script: [], failOn: [], concurrency: 2, exploredCase: { before: [], during: [ { f: tip, value: null, thread: 0 } ], faults: [ { action: lost-reply, from: api, to: book, operation: POST /tips, nth: 1, forMs: 0 } ], after: [ { f: tip, value: null, thread: 0 } ], reads: [ { f: total, value: null, thread: 0 }, { f: tips, value: null, thread: 0 } ], gapMs: 100, settleMs: 6000, rereadMs: 100, isAsynchronous: false, compare: true } }

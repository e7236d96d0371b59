# A bug that every night tests, written by "faultline save". To retire the bug, add the line "retired: true".

version: 1
id: F-ef0185
headline: "Lost write: the acknowledged write of 3 to r0 is gone"
system: cell
definedIn: faultline.config.mjs
backend: simulated
suite: { file: suite.yaml, cell: load, set: [] }
by: suite
foundBy: { cases: 0, trials: 4, limits: {} }
scripts:
  - failed: 8
    runs: 8
    plan:
      version: 1
      system: cell
      place: simulated
      workload: register
      client: register
      workloadOptions: { keys: 1 }
      faults: []
      faultInterval: 10
      nodes: 1
      concurrency: 2
      rate: 5
      duration: 2
      timeout: 1
      seed: 2002
      budget: 20000000
      failFast: false
      swarm: false
      script:
        - { at: 0, thread: 1, f: write, key: r0, value: 3 }
        - { at: 0.071, f: heal-all, value: null }
        - { at: 0.083, thread: 0, f: read, key: r0, value: null }
  - failed: 4
    runs: 4
    plan:
      place: simulated
      workload: register
      nodes: 1
      faults: []
      duration: 1
      rate: 15
      system: cell
      seed: 2000
patterns:
  - { signature: "linearizable: stale read" }

# A bug that every night tests, written by "faultline save". To retire the bug, add the line "retired: true".

version: 1
id: F-a8fdbd
headline: "Lost write: element 3 is gone"
system: cell
definedIn: faultline.config.mjs
backend: simulated
suite: { file: suite.yaml, cell: sets, set: [] }
by: suite
foundBy: { cases: 0, trials: 2, limits: {} }
scripts:
  - failed: 8
    runs: 8
    plan:
      version: 1
      system: cell
      place: simulated
      workload: set
      client: set
      faults: []
      faultInterval: 10
      nodes: 1
      concurrency: 2
      rate: 5
      duration: 1
      timeout: 1
      seed: 2000
      budget: 20000000
      failFast: false
      swarm: false
      script:
        - { at: 0, thread: 1, f: add, value: 3 }
        - { at: 0, f: conclude, value: null }
  - failed: 2
    runs: 2
    plan:
      place: simulated
      workload: set
      nodes: 1
      faults: []
      duration: 1
      rate: 15
      system: cell
      seed: 2000
patterns:
  - { signature: "set: lost element" }

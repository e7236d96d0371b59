# The plan for failed-sync.mjs.
scriptTiming: exact
script:
  - { f: write, key: x, value: 1 }
  - { wait: 1 }
  - { fault: sync-error, target: n1 }
  - { f: write, key: y, value: 2, on: n1 }
  - { heal: sync-error }
  - { until: writable }
  - { f: write, key: x, value: 3 }
  - { fault: power, target: n1, duration: 0 }
  - { f: read, key: x }

name: regressions
matrices:
  - name: fixed-bugs
    scenarios: [scenarios]

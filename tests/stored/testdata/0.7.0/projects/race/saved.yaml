# yaml-language-server: $schema=node_modules/faultline/schemas/scenario.json
# The script of the finding F-15d780.

version: 1
summary: "Missed increment: a read returned 1 instead of at least 2"
anomaly: "counter: value below the bounds"
failed: 1 of 1
varyTimings: false
system: tally
script:
  - { f: read }
  - { value: { call: writeFile, in: add }, fault: stall, target: n1, as: held }
  - { f: add, on: n1 }
  - { f: add, on: n1 }
  - { heal: held }
  - { wait: 0.1 }
  - { f: read }

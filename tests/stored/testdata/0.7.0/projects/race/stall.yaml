script:
  - { f: read }
  - { fault: stall, target: n1, value: { call: writeFile, in: add }, as: held }
  - { f: add, on: n1 }
  - { f: add, on: n1 }
  - { heal: held }
  - { wait: 0.1 }
  - { f: read }

name: interrupted
base: { lockout: { mistake: lost }, faults: [] }
matrices:
  - { name: cases, explore: true, seeds: 1 }

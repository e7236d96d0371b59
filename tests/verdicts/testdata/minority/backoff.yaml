# The next attempt comes 115 s after the end of the outage.
system: caller
faults: [outage]
seed: 1
script:
  - { at: 1.5, f: start-outage, value: { target: out } }
  - { at: 132, f: conclude }

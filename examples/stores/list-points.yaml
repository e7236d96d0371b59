script:
  - { f: write }
  - { fault: stall, target: leader, as: held } # without a value, it only lists points
  - { f: write, on: held }
  - { heal: held }

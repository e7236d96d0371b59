script:
  - { fault: partition, target: leader, as: old }
  - { wait: 3 }
  - { f: write, key: x, value: 9, on: leader }
  - { f: read, key: x, on: old }

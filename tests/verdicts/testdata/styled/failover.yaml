# The leader is replaced while a write is pending on it.
timeout: 10
script:
  - { f: write, key: x, value: 1 }
  - { wait: 0 } # the followers have not heard of the commit yet
  - { fault: partition, target: leader, as: old }
  - { f: write, key: y, value: 2, on: old }
  - { until: new-leader }
  - { f: write, key: x, value: 3 }
  - { f: read, key: x, on: old }
  - { heal: old }
  - { wait: 4 }
  - { f: read }

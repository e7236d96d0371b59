script:
  - { f: write }
  - { fault: stall, target: leader, value: { call: fdatasync, in: fileutil.Fdatasync }, as: held }
  - { f: write, on: held } # brings a thread of the leader to the stall point
  - { fault: partition, target: held, as: away }
  - { until: writable } # the other two nodes have elected a new leader
  - { heal: away }
  - { wait: 1 } # the old leader hears of the new term
  - { heal: held } # its thread goes on with the old write
  - { f: read, on: all }

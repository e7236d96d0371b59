# For each race of races.ts, a plan that shows it once the race's delay is planted too.
go-1:
  go-store: { snapshotEvery: 10 }
  script:
    - { f: write, on: leader, times: 14 }
    - { wait: 2 }
    - { fault: kill, target: follower, duration: 0 }
    - { wait: 1 }
go-2:
  script:
    - { load: true }
    - { wait: 5 }
go-3:
  script:
    - { f: write, key: x, value: 1 }
    - { wait: 1 }
    - { f: write, key: x, value: 2, on: leader }
    - { f: read, key: x, on: leader }
go-4:
  go-store: { snapshotEvery: 10 }
  script:
    - { f: write, on: leader, times: 12 }
    - { wait: 0.5 }
    - { fault: partition, target: follower }
    - { f: write, on: leader, times: 14 }
    - { wait: 1 }
    - { heal: all }
    - { f: write, on: leader, times: 2 }
    - { wait: 4 }
node-1:
  script:
    - { f: write, key: x, value: 1 }
    - { fault: partition, target: follower, as: behind }
    - { fault: snapshot, target: follower, as: compacting }
    - { wait: 0.2 }
    - { f: write, key: x, value: 2, on: leader }
    - { wait: 1.5 }
    - { fault: kill, target: leader }
    - { fault: kill, target: compacting, duration: 0 }
    - { heal: behind }
    - { f: read, key: x }
node-2:
  workload: counter
  script:
    - { f: add, value: 1 }
    - { fault: moveShard, target: n1, value: { shard: 0, to: 2 } }
    - { load: true }
    - { wait: 2 }
node-3:
  workload: register
  script:
    - { load: true }
    - { wait: 0.5 }
    - { fault: kill, target: n2 }
    - { wait: 5 }
    - { heal: all }
    - { wait: 2 }
node-4:
  workload: counter
  script:
    - { load: true }
    - { wait: 1 }
    - { fault: moveShard, target: n1, value: { shard: 0, to: 2 } }
    - { wait: 1 }

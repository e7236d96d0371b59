nodes: 3
concurrency: 3
rate: 5
duration: 4
seed: 1
valueSize: 1kB
initialData: 5kB
faults: [bandwidth, cpu-slow]
faultSchedule:
  - { at: 0.5s, fault: bandwidth, target: n1, duration: 1s, value: { limit: 10kB/s } }
  - { at: 2s, fault: cpu-slow, target: n2, duration: 1s, value: { limit: 0.1% } }

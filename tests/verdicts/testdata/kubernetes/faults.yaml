seed: 1
workload: watch
duration: 11
services: { api: { replicas: 1 } }
faultSchedule:
  - { at: 0.5s, fault: clock, target: "store:all", duration: 9s }
  - { at: 1s, fault: partition, target: "store:leaders", duration: 4s }
  - { at: 7s, fault: kill, target: "store:leaders", duration: 1s }

# While api-1 is cut off, the store compacts the events that it has missed, and restarts.
seed: 1
workload: objects
duration: 9
rate: 4
timeout: 0.5
faultSchedule:
  - { at: 0.5s, fault: partition, target: api-1|store, duration: 8s }
  - { at: 3s, fault: compact, target: store }
  - { at: 4s, fault: kill, target: "store:all", duration: 0.2s }

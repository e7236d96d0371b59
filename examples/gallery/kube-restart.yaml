# yaml-language-server: $schema=../../schemas/plan.json
# api-2 is cut off from etcd. The controller, which has watched api-1, restarts and lists at api-2.
seed: 1
duration: 6
faultSchedule:
  - { at: 0.5s, fault: partition, target: api-2|store, duration: 5s }
  - { at: 3s, fault: kill, target: controller, duration: 0.2s }

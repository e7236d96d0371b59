# The primary takes writes while it is cut off, and its replica is promoted.
seed: 1
workloadOptions: { reads: 0 }
faultSchedule:
  - { at: 500ms, fault: partition, duration: 2s, target: leaders }

script:
  - { load: true }
  - { wait: 4s }
  - { fault: partition, target: "worker-1:isolate-zone", as: zone }
  - { wait: 12s }

# Only the last stage of the run needs the follower that has restarted.
availability: { minority: 12 }
script:
  - { f: write, key: x, value: 1 }
  - { fault: kill, target: follower, duration: 0 }

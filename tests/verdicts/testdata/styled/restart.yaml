# A follower restarts, and later all nodes lose power. Only the final reads follow.
script:
  - { f: write, key: x, value: 1 }
  - { fault: kill, target: follower, duration: 0 }
  - { f: write, key: x, value: 2 }
  - { fault: power, target: all, duration: 0 }

nodes: 3
script:
  - { f: write }
  - { fault: restart, target: followers, value: { afterSystemCall: { name: receive, target: append }, power: true } }
  - { f: write }
  - { heal: restart }
  - { f: read, on: all }

# Each of an operator's requests. The end of the run adds the member again.
script:
  - { f: write }
  - { fault: transfer, target: n2, duration: 0 }
  - { wait: 1 }
  - { f: write }
  - { fault: membership, target: n3, value: remove }
  - { f: write }
  - { fault: snapshot, target: rest, duration: 0 }

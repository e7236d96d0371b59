# Each of an operator's requests. The end of the run adds the member again.
script:
  - { f: write }
  - { fault: transfer, target: "n1,n2", duration: 0 } # one of them is a follower
  - { wait: 1 }
  - { f: write }
  - { fault: membership, target: n3, value: remove }
  - { f: write }
  - { fault: snapshot, target: rest, duration: 0 }

# yaml-language-server: $schema=../../schemas/plan.json
# https://github.com/hashicorp/raft/issues/697. A leader that is cut off appends more entries than its successor does.
# It is later sent a snapshot, but keeps its own conflicting entry at the snapshot's index. So it rejects the entries
# that follow, and is sent the same snapshot again and again.
system: hashicorp
hashicorp: { trailingEntries: 10 }
seed: 1
timeout: 10
availability: { minority: 3s }
scriptTiming: exact
script:
  - { f: write }
  - { fault: partition, target: leader, as: old }
  - { f: write, on: old, times: 24 }
  - { until: new-leader }
  - { f: write, on: leader, times: 18 }
  - { fault: snapshot, target: rest }
  - { heal: old }

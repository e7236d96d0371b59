# yaml-language-server: $schema=../../schemas/plan.json
# One write to the leader's disk fails. appendLeaderCb removes that entry from the log in memory, but the node remains
# the leader. Its next entry therefore has the same index and term as the removed one, which it has already sent to
# its followers, and the replicas apply different commands.
system: libraft
seed: 1
availability: { minority: false }
scriptTiming: exact
script:
  - { f: write }
  - { fault: disk-error, target: leader, value: { probability: 1 }, as: broken }
  - { f: write, on: leader }
  - { heal: broken }
  - { f: write, on: leader, times: 2 }
  - { wait: 1 }
  - { f: write }

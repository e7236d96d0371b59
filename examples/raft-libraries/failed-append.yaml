# yaml-language-server: $schema=../../schemas/plan.json
# https://github.com/canonical/raft/pull/466. One write to a follower's disk fails, but appendFollowerCb leaves the
# entry in the log in memory. When the leader sends the entry again, the follower sees nothing new to store. From then
# on, the follower acknowledges one entry too few. After the script, Faultline cuts off one node at a time, and the
# leader cannot commit its latest entry while it needs this follower for a majority.
system: libraft
seed: 1
availability: { minority: 10s }
scriptTiming: exact
script:
  - { f: write }
  - { fault: disk-error, target: follower, value: { probability: 1 }, as: broken }
  - { f: write, on: leader }
  - { heal: broken }

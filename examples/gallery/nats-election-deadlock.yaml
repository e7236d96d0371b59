# yaml-language-server: $schema=../../schemas/plan.json
# For nats-server 2.9.10. A node grants its vote only if the candidate's log has both a last term and a length that are
# at least its own. Raft compares the lengths only when the terms are equal. Here the old leader has the longer log, and
# the follower has the later term. Each node refuses to vote for the other, so this majority never elects a leader.
seed: 1
scriptTiming: exact
script:
  - { f: send }
  - { fault: partition, target: leader, as: old }
  - { load: true } # the old leader appends messages that never commit
  - { until: become-leader, as: next }
  - { load: false }
  - { wait: 0.1 } # the follower receives the first entry of the new term
  - { fault: kill, target: next }
  - { heal: old }
  - { until: writable }

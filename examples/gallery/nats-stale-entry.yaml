# yaml-language-server: $schema=../../schemas/plan.json
# For nats-server 2.9.10. A leader that is cut off appends a message that never commits. When the node returns, it
# notices that its last entry has the wrong term, but processAppendEntry truncates the log after that entry instead of
# before it. The node then applies its stale message in place of the committed entry. Clients see the difference only
# if that node wins the next election, so only some seeds show the bug.
seed: 1
scriptTiming: exact
script:
  - { f: send }
  - { fault: partition, target: leader, as: old }
  - { f: send, on: old } # times out, but stays in the old leader's log
  - { until: writable }
  - { f: send }
  - { heal: old }
  - { wait: 5 } # the old leader catches up
  - { fault: partition, target: leader }
  - { until: become-leader }
  - { f: assign, on: old, value: { keys: [k0], from: beginning } }
  - { f: poll, on: old }

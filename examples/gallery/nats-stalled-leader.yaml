# yaml-language-server: $schema=../../schemas/plan.json
# For nats-server 2.9.10. The leader's thread is held after it has stored an entry, but before it has sent that entry.
# The other nodes elect a new leader, which commits another entry at the same index. The former leader keeps its own
# entry, and serves the wrong message if it wins the next election. Depending on the seed, clients see a lost message,
# a duplicated message or no error.
seed: 1
scriptTiming: exact
script:
  - { f: send }
  - fault: stall
    target: leader
    value: { call: clock_gettime, in: "server.(*raft).sendAppendEntry" }
    as: old
  - { f: send, on: old }
  - { until: become-leader }
  - { f: send }
  - { heal: old }
  - { wait: 5 }
  - { fault: partition, target: leader }
  - { until: become-leader }
  - { f: assign, on: old, value: { keys: [k0], from: beginning } }
  - { f: poll, on: old }

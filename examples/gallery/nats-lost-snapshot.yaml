# yaml-language-server: $schema=../../schemas/plan.json
# For nats-server 2.9.10. A node that stops gracefully writes a snapshot and compacts its log, but does not sync the
# snapshot. A power loss soon afterwards damages or removes the snapshot. With some seeds, the stream never accepts a
# message again. The run also shows the known loss of messages that were not synced.
seed: 3
scriptTiming: exact
script:
  - { f: send }
  - { fault: stop, target: all, as: down }
  - { heal: down }
  - { fault: power, target: all, as: off }
  - { heal: off }
  - { until: writable }

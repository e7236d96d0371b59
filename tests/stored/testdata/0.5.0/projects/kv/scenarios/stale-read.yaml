# yaml-language-server: $schema=../node_modules/faultline/schemas/scenario.json
# Saved from the finding F-9391bf.

version: 1
summary: "Stale read: on the old leader, a read of r0 returned 1 after the value had become 2"
anomaly: "linearizable: stale read"
failed: 3 of 3
system: kv
nodes: 3
concurrency: 72
timeout: 10
seed: 119200201
availability: { minority: false }
script:
  - { until: leader }
  - { f: write }
  - { fault: partition, target: leader, as: first }
  - { until: readable }
  - { f: write }

x-style: &style
  HOSTS: kv1,kv2,kv3
  FOLLOWERS: ${FOLLOWERS:-refuse}
  MESSAGES: ${MESSAGES:-rpc}
  ELECTION_MS: ${ELECTION_MS:-1000}
  SNAPSHOT_EVERY: ${SNAPSHOT_EVERY:-500}
services:
  kv1: { build: ., ports: ["4101:4100"], environment: { <<: *style, ID: 1 } }
  kv2: { build: ., ports: ["4102:4100"], environment: { <<: *style, ID: 2 } }
  kv3: { build: ., ports: ["4103:4100"], environment: { <<: *style, ID: 3 } }

services:
  kv1:
    build: .
    environment: { NODE_ID: kv1, PEERS: "kv2:8080,kv3:8080" }
    ports: ["8081:8080"]
    volumes: [/data]
  kv2:
    build: .
    environment: { NODE_ID: kv2, PEERS: "kv1:8080,kv3:8080" }
    ports: ["8082:8080"]
    volumes: [/data]
  kv3:
    build: .
    environment: { NODE_ID: kv3, PEERS: "kv1:8080,kv2:8080" }
    ports: ["8083:8080"]
    volumes: [/data]

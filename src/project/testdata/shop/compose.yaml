x-node: &node
  image: ${IMAGE}
  entrypoint: [node]
  working_dir: /data
services:
  api:
    <<: *node
    command: [/api.mjs]
    volumes: ["./api.mjs:/api.mjs:ro", /data]
    environment: { STORE: "http://store:9000" }
    expose: [8080]
    deploy: { replicas: 2 }
    depends_on: { prepare: { condition: service_completed_successfully } }
  prepare:
    <<: *node
    command: [--version]
    volumes: [/data]
    depends_on: [store]
  store:
    <<: *node
    command: [/store.mjs]
    volumes: ["./store.mjs:/store.mjs:ro", /data]
    expose: [9000]

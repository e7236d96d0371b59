name: shop
defaults: { duration: 4, rate: 10, faultInterval: 1, timeout: 1 }
services:
  cache: { use: redis, persistence: none }
  store:
    ports: [9000]
    program: { command: [node, store.mjs], env: { HOST: "{{ listen }}" } }
  api:
    replicas: 2
    ports: [8080]
    ready: /get
    program:
      command: [node, api.mjs]
      env: { HOST: "{{ listen }}", STORE: "{{ services.store.url }}", CACHE: "{{ services.cache.url }}" }
clients:
  counter: [node, client.mjs, "http://{{ address }}:{{ services.api.port }}"]

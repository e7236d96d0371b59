name: builtins
defaults: { duration: 8, rate: 10, concurrency: 2, faultInterval: 2 }
services:
  db: mariadb
  zk: zookeeper
  cache: { use: redis, replicas: 3 }
  mail: { use: effects, latencyMs: 0 }
  api:
    ports: [8080]
    ready: /ready
    program:
      command: [node, api.mjs]
      env:
        HOST: "{{ listen }}"
        DB: "{{ services.db.url }}"
        ZK: "{{ services.zk.url }}"
        CACHES: "{{ services.cache.urls | join: ',' }}"
        MAIL: "{{ services.mail.url }}"
clients:
  counter: [node, ../shop/client.mjs, "{{ url }}"]

# yaml-language-server: $schema=../../schemas/system.json
# npx faultline run --system ./system.yaml                         is valid
# npx faultline run --system ./system.yaml --set kv.cache=true     finds stale reads
name: kv
summary: a key-value store with one primary, to which the other nodes forward
options:
  cache: false # the mistake: other nodes answer reads from a cache
ports: [7000]
program:
  command:
    - python3
    - ./server.py
    - --listen={{ listen }}
    - if: id > 1
      items: ["--primary={{ nodes.first.address }}"]
    - if: options.cache
      items: [--cache]
clients:
  register:
    command: [python3, client.py]
    methods: [cas]
defaults:
  nodes: 3
  concurrency: 6
  duration: 10s
  timeout: 2s
  faults: [kill, pause]
  faultInterval: 2s

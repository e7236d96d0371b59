name: shop
defaults: { duration: 4, rate: 10, faultInterval: 1, timeout: 1 }
compose: compose.yaml
clients:
  counter: [node, client.mjs, "http://{{ address }}:{{ services.api.port }}"]

name: shop
defaults: { duration: 8, rate: 10, faultInterval: 1 }
compose: compose.yaml
clients:
  counter: [node, client.mjs, "http://{{ address }}:{{ services.api.port }}"]

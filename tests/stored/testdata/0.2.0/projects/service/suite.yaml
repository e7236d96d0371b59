# yaml-language-server: $schema=node_modules/faultline/schemas/suite.json
# npx faultline suite suite.yaml
name: nightly
matrices:
  - name: swarm # each seed draws its own faults and network conditions
    base: { swarm: true }
    seeds: 5

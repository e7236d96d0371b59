name: described
defaults: { place: simulated, nodes: 2 }
ports: [7000]
program:
  command: [node, ./store.cjs]
  env: { ID: "{{ id }}", MISTAKE: forgetful-move, PRIMARY: "{{ nodes.first.address }}:7000" }
admin:
  move: POST /move/{{ value }}
clients:
  register: [node, client.cjs]

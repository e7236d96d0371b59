/** Consul with its stock settings, defined by a program and a client. Only its check for updates is off. */
import { defineSystem, z } from "faultline";

export default defineSystem({
  name: "plain-consul",
  install: "micromamba create -p DIR -c conda-forge consul, and put DIR/bin on the PATH",
  options: z.object({ cleanup: z.boolean().default(true).describe("whether it removes dead servers") }),
  defaults: { place: "simulated", nodes: 3 },
  ports: [8500, 8300, 8301, 8302],
  program: ({ name, address, listen, nodes, directory, options }) => ({
    files: {
      "consul.json": JSON.stringify({
        server: true,
        node_name: name,
        data_dir: directory,
        bind_addr: listen,
        client_addr: listen,
        advertise_addr: address,
        bootstrap_expect: nodes.length,
        retry_join: nodes.map((node) => node.address),
        autopilot: { cleanup_dead_servers: options.cleanup },
        disable_update_check: true,
      }),
    },
    command: ["consul", "agent", "-config-file=consul.json"],
  }),
  clients: {
    register: ({ http }) => ({
      async read(key) {
        const text = await http.get(`/v1/kv/${key}?raw&consistent`, { results: { 404: null } });
        return text === null ? null : Number(text);
      },
      write: (key, value) => http.put(`/v1/kv/${key}`, value),
    }),
  },
});

/** NATS JetStream: one stream on three replicas, as a log. `sync` is its `sync_interval`. */
import { jetstream, jetstreamManager } from "@nats-io/jetstream";
import { connect } from "@nats-io/transport-node";
import { defineSystem, z } from "faultline";

export default defineSystem({
  name: "nats",
  install: "apt-get install nats-server (the option sync=always needs Debian 13 or newer)",
  options: z.object({ sync: z.enum(["2m", "always"]).default("2m") }),
  defaults: { place: "simulated", nodes: 3, duration: 30, faultInterval: 12, rate: 5 },
  swarm: { faults: ["partition", "kill", "pause", "power"] },
  ports: [4222, 6222],
  quorum: "majority",
  durableBoot: true,
  failoverMs: () => 10_000,
  logs: { events: { "become-leader": /new stream leader/ } },
  program: ({ name, listen, nodes, directory, options }) => ({
    files: {
      "nats.conf": `server_name: ${name}, listen: "${listen}:4222"
        jetstream { store_dir: "${directory}"${options.sync === "2m" ? "" : `, sync_interval: "${options.sync}"`} }
        cluster { name: all, listen: "${listen}:6222"
          routes: [${nodes.map(({ address }) => `"nats://${address}:6222"`)}] }`,
    },
    command: ["nats-server", "-c", "nats.conf"],
  }),
  connect: ({ address, timeoutMs }) => connect({ servers: address, timeout: timeoutMs, reconnect: false }),
  async setup({ connection, nodes }) {
    const { streams } = await jetstreamManager(connection);
    await streams.add({ name: "log", subjects: ["log"], num_replicas: nodes.length });
  },
  async leads({ connection, node }) {
    const { streams } = await jetstreamManager(connection);
    return (await streams.info("log")).cluster.leader === node;
  },
  clients: {
    async log({ connection }) {
      const { streams } = await jetstreamManager(connection, { checkAPI: false });
      return {
        // A message fills a page. A power loss may spare an unsynced page, but seldom all of them.
        send: async (n) => (await jetstream(connection).publish("log", String(n).padEnd(4096))).seq,
        async poll(from) {
          const found = await streams.getMessage("log", { seq: Math.max(from, 1), next_by_subj: "log" });
          return found ? [[found.seq, found.json()]] : [];
        },
      };
    },
  },
});

/** A primary whose replica takes over without the last writes. Clients follow a redirect. */
import { connect } from "node:net";
import { DefiniteError, defineSystem } from "faultline";

const ask = (host, line) =>
  new Promise((resolve, reject) => {
    const socket = connect(7000, host, () => socket.write(`${line}\n`));
    socket.on("data", (data) => resolve(JSON.parse(data))).on("error", reject);
  });
async function askPrimary(host, line) {
  const { primary, elements } = await ask(host, line);
  if (primary === host) return elements;
  const second = await ask(primary, line);
  if (second.primary !== primary) throw new DefiniteError("no primary");
  return second.elements;
}
const client = (host) => ({ add: (n) => askPrimary(host, `add ${n}`), read: () => askPrimary(host, "read") });

const { KNOWS = "logs", PATIENCE = 1, MISTAKE = "none" } = process.env;
const server = {
  ports: [7000],
  ...(KNOWS !== "nothing" && { leads: async ({ address }) => (await ask(address, "state")).primary === address }),
  ...(KNOWS === "typo" && { leads: async ({ address }) => (await ask(address, "state")).info.primary }),
  ...(KNOWS === "logs" && { logs: { events: { "become-leader": /promoted/ } } }),
  program: ({ address, nodes }) => ({
    command: [
      ...["/usr/bin/python3", "-S", new URL("pair.py", import.meta.url).pathname],
      ...[address, PATIENCE, MISTAKE, ...nodes.map((node) => node.address)],
    ],
    files: { settings: "are no data" },
  }),
};
const defaults = { place: "simulated", workload: "set", duration: 4, timeout: 1, concurrency: 2, rate: 5 };

export default defineSystem(
  process.env.SERVICES
    ? {
        name: "pair",
        defaults,
        services: { store: server, db: { ...server, replicas: 2, dependsOn: ["store"] } },
        clients: { set: ({ services }) => client(services.db.address) },
      }
    : { name: "pair", defaults: { ...defaults, nodes: 2 }, ...server, clients: { set: ({ address }) => client(address) } },
);

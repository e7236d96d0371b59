// After a failed fsync, etcd restarts on a log that is only in the page cache. A power loss then takes later writes too.
//   npx faultline run --system ./failed-sync.mjs --plan failed-sync.yaml    (as root)
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { defineSystem } from "faultline";

/** Spans several pages, since the next write would sync the last one again. */
const PADDING = " ".repeat(12_000);

export default defineSystem({
  name: "failed-sync",
  defaults: { place: "processes", nodes: 1 },
  ports: [2379, 2380],
  program: ({ address, listen }) => ({
    command: [process.env.ETCD ?? "etcd"],
    env: {
      ETCD_LISTEN_CLIENT_URLS: `http://${listen}:2379`,
      ETCD_ADVERTISE_CLIENT_URLS: `http://${address}:2379`,
      ETCD_LISTEN_PEER_URLS: `http://${listen}:2380`,
    },
  }),
  clients: {
    register({ address }) {
      const etcdctl = (...words) => promisify(execFile)("etcdctl", [`--endpoints=${address}:2379`, ...words]);
      return {
        write: (key, value) => etcdctl("put", key, `${value}${PADDING}`),
        read: async (key) => JSON.parse((await etcdctl("get", key, "--print-value-only")).stdout || "null"),
      };
    },
  },
});

/** The arguments that the library gained. */
import { defineSystem, etcdClients, parsePlan } from "faultline";

export const plan = parsePlan({
  valueSize: "1kB",
  initialData: "5kB",
  initialKeys: 5,
  bandwidthLimit: "10Mbit/s",
  cpuLimit: "5%",
  clientFailover: true,
  maxOvertime: 0,
  scriptTiming: "exact",
});

export const ownEtcd = defineSystem({
  name: "own-etcd",
  program: () => ({ command: ["etcd"] }),
  ...etcdClients({ user: "root", password: "example" }),
});

export const texts = defineSystem({
  name: "texts",
  ports: [8080],
  program: () => ({ command: ["./kv"] }),
  clients: {
    register: ({ http }) => ({
      read: (key) => http.get(`/${key}`),
      readText: (key) => http.get(`/${key}`),
      write: (key, value) => http.put(`/${key}`, { value }),
    }),
  },
});

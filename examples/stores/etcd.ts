/** etcd with its stock settings, defined as any store of your own: by a program and a client. */
import { defineSystem } from "faultline";

type Range = { kvs?: [{ value: string }] };

export default defineSystem({
  name: "plain-etcd",
  defaults: { place: "simulated", nodes: 3 },
  ports: [2379, 2380],
  program: ({ name, address, listen, nodes }) => ({
    command: ["etcd"],
    env: {
      ETCD_NAME: name,
      ETCD_LISTEN_CLIENT_URLS: `http://${listen}:2379`,
      ETCD_ADVERTISE_CLIENT_URLS: `http://${address}:2379`,
      ETCD_LISTEN_PEER_URLS: `http://${listen}:2380`,
      ETCD_INITIAL_ADVERTISE_PEER_URLS: `http://${address}:2380`,
      ETCD_INITIAL_CLUSTER: nodes.map((node) => `${node.name}=http://${node.address}:2380`).join(),
    },
  }),
  clients: {
    register: ({ http }) => ({
      async read(key) {
        const { kvs } = await http.post<Range>("/v3/kv/range", { key: btoa(key) });
        return kvs ? Number(atob(kvs[0].value)) : null;
      },
      write: (key, value) => http.post("/v3/kv/put", { key: btoa(key), value: btoa(`${value}`) }),
    }),
  },
});

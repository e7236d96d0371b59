/** Kubernetes's ConfigMaps, as registers and as watched keys. */
import { defineSystem, etcd, type Http, z } from "faultline";
import { apiserver, type ConfigMap, type List, Lists, MAPS } from "./kube-apiserver.ts";

const only = (name: unknown): string => `${MAPS}?fieldSelector=metadata.name=${name}`;

async function apply(http: Http, name: unknown, value: unknown): Promise<number> {
  const map = { apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: { value: String(value) } };
  const headers = { "content-type": "application/apply-patch+yaml" };
  const { metadata } = await http.patch<ConfigMap>(`${MAPS}/${name}?fieldManager=test`, map, { headers });
  return Number(metadata.resourceVersion);
}

export default defineSystem({
  name: "kubernetes",
  options: z.object({ lists: Lists }),
  defaults: { place: "simulated", workload: "register", duration: 10, rate: 10, concurrency: 4 },
  entry: "api",
  services: { store: etcd({}), api: apiserver },
  clients: {
    register: ({ http, options: { lists } }) => ({
      async read(key) {
        const { items } = await http.get<List>(only(key) + (lists === "any" ? "&resourceVersion=0" : ""));
        return items[0] ? Number(items[0].data.value) : null;
      },
      write: (key, value) => apply(http, key, value),
    }),
    watch: ({ http }) => ({
      hasRevisions: true,
      write: (key, value) => apply(http, key, value),
      async *watch(key, { lines, after, confirm }) {
        const from = after ?? (await http.get<List>(only(key))).metadata.resourceVersion;
        confirm();
        for await (const line of lines(`${only(key)}&watch=1&resourceVersion=${from}`)) {
          const { type, object } = JSON.parse(line);
          if (type === "ERROR") throw new Error(object.message);
          yield { value: Number(object.data.value), cursor: object.metadata.resourceVersion };
        }
      },
    }),
  },
});

import { expect, it } from "vitest";
import { risksOf } from "./risks.ts";

const mounting = (...names) => ({ volumeMounts: names.map((name) => ({ name, mountPath: `/${name}` })) });
const volumes = [
  { name: "claimed", emptyDir: {} },
  { name: "scratch", emptyDir: {} },
  { name: "passing", ephemeral: {} },
  { name: "settings", configMap: {} },
];

it.each([
  [mounting("claimed", "settings"), {}, /^$/],
  [mounting("scratch"), mounting("claimed"), /claims no volumes for container etcd/],
  [mounting("claimed", "scratch", "passing"), {}, /\/scratch \(emptyDir\) and \/passing \(ephemeral\)/],
  [mounting("claimed"), mounting("scratch"), /^$/],
  [mounting("claimed"), { readinessProbe: {} }, /OrderedReady/],
  [{ ...mounting("claimed"), imagePullPolicy: "Always" }, {}, /pulls etcd:3 again/],
  [{ ...mounting("claimed"), imagePullPolicy: "Always", image: "etcd@sha256:0" }, {}, /^$/],
])("a store with %j beside a sidecar with %j has the risks %s", (own, sidecar, risks) => {
  const store = { name: "etcd", image: "etcd:3", ...own };
  const spec = {
    podManagementPolicy: "OrderedReady",
    volumeClaimTemplates: [{ metadata: { name: "claimed" } }],
    template: { spec: { volumes, containers: [store, { name: "sidecar", ...sidecar }] } },
  };
  expect(risksOf(spec, store).join(" ")).toMatch(risks);
});

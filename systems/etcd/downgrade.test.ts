import { expect, it, vi } from "vitest";
import { upgradesOf } from "../../cluster/services/admin/upgrades.ts";
import { completePlan } from "../../core/system.ts";
import { connect } from "./members.ts";
import { EtcdOptions } from "./options.ts";
import { etcd } from "./system.ts";

vi.mock("./members.ts", async (original) => ({ ...(await original()), connect: vi.fn() }));

const [OLD, NEW] = ["etcd:v3.5.21", "etcd:v3.6.1"];

it("a downgrade from 3.6 is accepted, unless the workload would cancel it", () => {
  const nodes = [[NEW, OLD].map((image) => EtcdOptions.parse({ image }))];
  const check = (plan) => () => etcd.versions.check(completePlan({ faults: [], ...plan }, etcd), nodes);
  expect(check({})).not.toThrow();
  expect(check({ workload: "api" })).toThrow("would cancel the downgrade");
  expect(check({ workload: "api", workloadOptions: { maintenance: false } })).not.toThrow();
});

it("the first member goes back only when the downgrade has reached the storage", async () => {
  const invalid = "etcdserver: invalid downgrade target version";
  // The response to `enable`, and the status. In the first, the cluster has not yet noticed its upgrade.
  const states = [
    [invalid, false, "3.5.0"],
    [undefined, true, "3.5.0"],
    ["etcdserver: cluster has a downgrade job in progress", true, "3.6.0"],
    [invalid, true, "3.6.0"],
    [invalid, true, "3.5.0"],
  ];
  let now = 0;
  const ask = async (_method, request) => {
    const [refusal, enabled, storageVersion] = states[now];
    if (request && refusal) throw new Error(refusal);
    return { downgradeInfo: { enabled }, storageVersion };
  };
  connect.mockReturnValue({ ask, close() {} });
  const plan = completePlan({ nodes: 2, etcd: { image: OLD }, upgrade: { to: NEW, rollback: true } }, etcd);
  const [members, names, stops] = [{ n1: { spec: {} }, n2: { spec: {} } }, ["n1", "n2"], []];
  const nodes = {
    ...{ backend: "docker", plan, names, core: new Set(), service: { definition: etcd, plan } },
    ...{ now: () => now * 1e9, sleep: async () => now++, running: () => names, start() {} },
    get: (node) => members[node],
    inject: () => stops.push([now, connect.mock.calls.length]),
  };
  const upgrades = upgradesOf(nodes, { send: (_node, request) => request({}) });
  expect(upgrades.isFinal).toBe(false);
  for (const version of ["new", "old"]) for (const node of names) await upgrades.replace(node, version);
  expect(stops.join(" ")).toBe("0,0 0,0 4,6 4,6");
});

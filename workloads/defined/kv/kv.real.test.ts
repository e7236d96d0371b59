/** Workloads that use `kv`, on real nodes. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { assertValid, runPlan } from "faultline";
import { afterAll, describe, expect, it, onTestFinished } from "vitest";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { EtcdClient } from "../../../systems/etcd/client/client.ts";
import { RealEtcd } from "../../../systems/raftkv/api/testing/real-etcd.ts";
import { config } from "./testing/workloads.ts";

const store = mkdtempSync(join(tmpdir(), "faultline-kv-"));
afterAll(() => rmSync(store, { recursive: true }));

describe.each([
  ["raftkv", "docker"],
  ["etcd", "processes"],
])("%s on %s", (system, place) => {
  const base = { system, place, nodes: 3, seed: 1 };

  it("passes the counter under faults", async () => {
    const faults = { faults: ["partition", "kill"], faultInterval: 2, duration: 10 };
    await assertValid({ ...base, ...faults, workload: "cas-counter" }, { store, config });
  });

  it.each(["own-methods", "own-watches"])("passes %s", async (workload) => {
    await assertValid({ ...base, workload, faults: [], duration: 2, rate: 10 }, { store, config });
  });
});

it("stays in the namespace of the run on an attached cluster", async () => {
  const etcd = new RealEtcd();
  onTestFinished(() => etcd.end());
  await etcd.start(1);
  const client = new EtcdClient(etcd.addresses[0] as string, { timeout: 20 * SECOND });
  onTestFinished(() => client.close());
  await client.request({ kind: "put", key: "n", value: "theirs" });
  const attached = { etcd: { endpoints: etcd.addresses.map((address) => `http://${address}`) } };
  for (const workload of ["cas-counter", "own-methods"]) {
    const plan = { system: "etcd", place: "attached", workload, faults: [], duration: 2, rate: 10, seed: 1 };
    const { result } = await runPlan(plan, { store, config: { ...config, attached } });
    expect(result.validity, result.summary).toBe("valid");
  }
  const { kvs } = await client.request({ kind: "range", key: "\0", rangeEnd: "\0" });
  expect(kvs).toMatchObject([{ key: "n", value: "theirs", version: 1 }]);
});

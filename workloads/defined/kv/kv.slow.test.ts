/** Workloads that use `kv` and `http` on the Raft KV in the simulator. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { defineWorkload, type OperationContext, type PlanInput, runPlan } from "faultline";
import { afterAll, describe, expect, it } from "vitest";
import quorum from "../../../examples/starter-simulated/system.ts";
import { config } from "./testing/workloads.ts";

const store = mkdtempSync(join(tmpdir(), "faultline-kv-"));
afterAll(() => rmSync(store, { recursive: true }));

const BASE: PlanInput = { nodes: 3, duration: 3, faults: [], seed: 1 };
const FAULTY: PlanInput = { duration: 12, faultInterval: 2, faults: ["partition", "kill", "pause"] };

const run = (plan: PlanInput, { workloads } = config) =>
  runPlan({ ...BASE, ...plan }, { store, config: { workloads } });

const reading = (read: (context: OperationContext) => unknown, name = "own") => ({
  workloads: [defineWorkload({ name, operations: (make) => ({ f: make.read({ run: read }) }) })],
});

describe("kv", () => {
  it("has methods that do what they say", async () => {
    const { result, history } = await run({ workload: "own-methods" });
    expect(result.validity, result.summary).toBe("valid");
    expect(history.client.filter(({ type }) => type !== "ok")).toEqual([]);
  });

  it.each([
    ["cas-counter", "compare-before-log", /linearizab/i],
    ["own-leases", "revoke-leaves-keys", /a key ends with its lease/],
    ["own-watches", "watch-includes-end", /a watch reports the changes/],
  ])("lets %s pass under faults, and catch %s", async (workload, bug, violated) => {
    const { result } = await run({ ...FAULTY, workload });
    expect(result, result.summary).toMatchObject({ validity: "valid", vacuous: false });
    const { verdicts } = (await run({ workload, bug })).result;
    expect(JSON.stringify(verdicts.filter(({ validity }) => validity === "invalid"))).toMatch(violated);
  });

  it("is refused on a system without etcd's API", async () => {
    const running = runPlan({ ...BASE, system: quorum, workload: "cas-counter" }, { store, config });
    await expect(running).rejects.toThrow(/kv needs etcd's API, which system quorum lacks/);
  });

  it("does not run a built-in workload in place of the user's", async () => {
    const own = reading(({ kv }) => kv.get("a"), "counter");
    await expect(run({ workload: "counter" }, own)).rejects.toThrow("rename yours");
  });
});

describe("http", () => {
  const key = btoa("a");
  const gateway = defineWorkload({
    name: "gateway",
    operations: ({ read, write }) => ({
      put: write({ run: async ({ http }) => void (await http.post("/v3/kv/put", { key })) }),
      version: read({
        async run({ http }) {
          const { kvs } = await http.post<{ kvs?: { version: string }[] }>("/v3/kv/range", { key });
          return Number(kvs?.[0]?.version ?? 0);
        },
      }),
    }),
    model: { init: 0, step: { put: (n) => ({ state: n + 1 }), version: (n) => ({ result: n }) } },
  });
  const [plan, own] = [{ ...FAULTY, workload: "gateway" }, { workloads: [gateway] }];

  it("meets the faults, with true outcomes, and repeats with its seed", async () => {
    const { result, history } = await run(plan, own);
    expect(result, result.summary).toMatchObject({ validity: "valid", vacuous: false });
    const outcomes = history.byFunction("put").map(({ type, error }) => `${type} ${error}`);
    expect(outcomes).toContain("fail POST /v3/kv/put: no connection: ECONNREFUSED");
    expect(outcomes).toContainEqual(expect.stringMatching(/^info /));
    expect((await run(plan, own)).history.events).toEqual(history.events);
  });

  it("shows a planted bug", async () => {
    const { result } = await run({ ...plan, bug: "follower-reads-locally" }, own);
    expect(result.validity).toBe("invalid");
  });

  it.each([
    ["GET", "/health", undefined, 200, { health: "true" }],
    ["POST", "/v3/lease/grant", { TTL: 9 }, 200, { TTL: "9" }],
    ["POST", "/v3/lease/keepalive", { ID: 9 }, 200, { result: { ID: "9" } }],
    ["POST", "/v3/kv/put", {}, 400, { message: "etcdserver: key is not provided" }],
    ["POST", "/v3/nothing", {}, 404, { code: 5 }],
  ])("gets the gateway's response to %s %s", async (method, path, sent, status, body) => {
    const asking = reading(({ http }) => http.request(method, path, sent));
    const { history } = await run({ workload: "own", duration: 0.5 }, asking);
    expect(history.client[0]?.output).toMatchObject({ status, body });
  });

  it.each(["/metrics", "/v3/auth/enable", "http://elsewhere:2379/health"])("refuses %s", async (path) => {
    const asking = reading(({ http }) => http.get(path));
    await expect(run({ workload: "own" }, asking)).rejects.toThrow(/simulated node/);
  });
});

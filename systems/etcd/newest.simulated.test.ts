/** The workloads give true verdicts on Debian's newest etcd. */
import { describe, expect, it } from "vitest";
import { builtins } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import { MAX_TTL } from "../../workloads/etcd/conformance/model/leases.ts";
import { serviceOf } from "../../workloads/etcd/conformance/signature.ts";
import { listedBugs } from "./testing/listed-bugs.ts";
import { newestEtcd } from "./testing/newest-version.ts";
import { versionOf } from "./versions.ts";

async function run(plan, options = {}) {
  const base = { system: "etcd", place: "simulated", workload: "api", nodes: 1, faults: [], seed: 1 };
  const responses = [];
  const { result } = await runInMemory(
    { ...base, ...plan, etcd: { binary: newestEtcd, ...options } },
    builtins,
    ({ type, value }) => type === "ok" && responses.push(value?.response),
  );
  const anomalies = result.verdicts.flatMap((verdict) => verdict.anomalies.map(({ name }) => name));
  return { ...result, anomalies, responses };
}

const send = (...requests) =>
  run({
    workloadOptions: { auth: false },
    script: requests.map((request, i) => ({
      at: i / 2,
      thread: 0,
      f: serviceOf(request),
      value: { request },
    })),
  });
const PUTS = Array(6).fill({ kind: "put", key: "k", value: "v" });
const compact = (revision) => ({ kind: "compact", revision, physical: true });
const hash = (revision) => ({ kind: "hash-kv", revision });

describe.skipIf(newestEtcd === undefined)("the newest etcd", () => {
  it("grants the longest lease", async () => {
    const { validity, summary, responses } = await send({ kind: "lease-grant", id: "1", ttl: MAX_TTL });
    expect(validity, summary).toBe("valid");
    expect(responses[0]).toMatchObject({ ttl: MAX_TTL });
  });

  it("may refuse to join with a full disk", async () => {
    const script = [
      { f: "write" },
      { wait: 6 },
      { fault: "membership", target: "n1", value: { learner: false } },
      { fault: "disk-full", target: "n1" },
      { heal: "membership" },
      { wait: 1 },
    ];
    const faults = ["membership", "disk-full"];
    const { validity, summary } = await run({ workload: "register", nodes: 3, faults, script });
    expect(validity, summary).toBe("valid");
  });

  it("may serve the hashes that it took at its compactions", async () => {
    const { validity, summary, responses } = await send(...PUTS, ...[2, 4, 6].map(compact), hash(6), hash(4));
    expect(validity, summary).toBe("valid");
    expect(responses.flatMap((response) => response?.compactRevision ?? [])).toEqual([4, 2]);
  });

  it("may not serve such a hash as that of its newest revision", async () => {
    expect((await send(compact(0), ...PUTS, compact(4), hash(0))).anomalies).toEqual(["stale hash"]);
  });

  it.each([
    ["simple", 1],
    ["jwt", 8],
  ])("has only its listed bugs, with %s tokens", async (authToken, seed) => {
    const listed = listedBugs(versionOf(newestEtcd)).flatMap((bug) => (bug.isPresent ? bug.anomalies : []));
    const { anomalies, verdicts } = await run({ seed, rate: 1_000, duration: 8 }, { authToken });
    expect(verdicts.find(({ checker }) => checker === "api").checked).toBeGreaterThan(300);
    expect(anomalies.filter((name) => !listed.includes(name))).toEqual([]);
  });

  it.each(["lapse", "rights", "kv", "watch", "lease", "lock", "quiet"])(
    "passes %s while leaders are cut off",
    async (workload) => {
      const faults = { faults: ["partition"], target: "isolate-leader", faultDuration: 8 };
      const { validity, summary } = await run({
        workload,
        nodes: 3,
        rate: 20,
        duration: 20,
        seed: 2,
        ...faults,
      });
      expect(validity, summary).toBe("valid");
    },
  );
});

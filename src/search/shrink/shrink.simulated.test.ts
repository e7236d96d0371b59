/** Shrinking that takes hundreds or thousands of runs. */
import { expect, it } from "vitest";
import type { PlanInput } from "../../../core/plan.ts";
import { failureOf } from "../../../core/result/failure.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { resolvePlan } from "../../../systems/plan.ts";
import { DEFAULT_LIMITS } from "../../../systems/raftkv/node/options.ts";
import { workloadOf } from "../../registry.ts";
import { play, shrink, within } from "./testing/shrinking.ts";

it("lets a cut at a handover do what chance did in a long run", async () => {
  const faults = ["transfer", "partition", "pause", "delay"];
  const found = resolvePlan({
    bug: "lease-survives-transfer",
    faults,
    raftkv: { readMode: "lease", checkQuorum: true },
    swarm: true,
    seed: 29_400_232,
  });
  const { plan, size } = await shrink({ ...found, faults }, within(3_000));
  expect(plan.faults).toEqual(["transfer-cut"]);
  expect(size.faults + size.operations).toBeLessThanOrEqual(8);
});

it("finds with few clients what takes a second operation of one of them", async () => {
  const bug = "rights-checked-on-arrival";
  const found = resolvePlan({
    workload: "rights",
    bug,
    faults: ["snapshot"],
    raftkv: DEFAULT_LIMITS,
    swarm: true,
    seed: 31_600_001,
  });
  const { size } = await shrink(found, { ...within(3_000), workload: workloadOf(found) });
  expect(size.faults + size.operations).toBeLessThanOrEqual(8);
});

it("takes out writes that only count up to a revision, and what else of a call or setting is not needed", async () => {
  const put = (value: string) => ({ f: "put", value: { key: "watch/000", value } });
  const request = {
    key: "watch/000",
    end: "",
    start: 6,
    previous: true,
    progress: false,
    fragment: true,
    filters: [],
  };
  const watching = { lifetime: SECOND, ask: [], until: 0, continues: false, keep: false };
  const script = [
    ...["v0", "v1", "v2", "v3"].map(put),
    { f: "delete", value: { key: "watch/000", end: "" } },
    { f: "compact", value: { revision: 6 } },
    put("v4"),
    { f: "watch", value: { ...watching, watches: [request, { ...request, key: "watch/001" }] } },
  ].map((call) => ({ ...call, at: 0, thread: 0 }));
  const given = resolvePlan({
    workload: "watch",
    bug: "compaction-drops-tombstone",
    faults: [],
    raftkv: { preVote: false },
    script,
  });
  const { plan } = await shrink(given, { run: play, spent: () => 0, workload: workloadOf(given) });
  expect(plan).toMatchObject({ nodes: 3, raftkv: { preVote: true } });
  expect(plan.script).toMatchObject([
    { f: "put" },
    { f: "delete" },
    { f: "compact", value: { revision: 3 } },
    { f: "put" },
    { f: "watch", value: { watches: [{ start: 3, previous: false, fragment: false }] } },
  ]);
});

/** A script of the register workload, shrunk from the first seed with which it shows `anomaly`. */
const shrunkFrom = async (bug: string, anomaly: string, script: PlanInput["script"]) => {
  for (let seed = 1; seed <= 100; seed++) {
    const given = resolvePlan({ bug, nodes: 3, faults: ["kill", "partition"], seed, script });
    if (failureOf((await play(given)).result)?.anomaly !== anomaly) continue;
    const { plan } = await shrink(given, { ...within(2_000), workload: workloadOf(given) });
    return { functions: plan.script?.map(({ f }) => f), ...failureOf((await play(plan)).result) };
  }
  throw new Error(`no seed shows ${anomaly}`);
};

it("keeps what clients saw of a script, though less would show inside", async () => {
  const race = [0, 1].map((thread) => ({ at: 3, thread, f: "cas", key: "r0", value: [null, thread] }));
  const { anomaly, functions } = await shrunkFrom("compare-before-log", "lost update", race);
  expect(anomaly).toBe("lost update");
  expect(functions).toHaveLength(2);
});

it("lets a write and a read stand in for two cas, where the same defect shows in them", async () => {
  const shrunk = await shrunkFrom("quorum-half", "cas that should have succeeded", [
    { at: 2, f: "start-partition", value: { shape: "isolate-leader" } },
    { at: 5, thread: 0, f: "cas", key: "r0", value: [null, 1] },
    { at: 6, thread: 1, f: "cas", key: "r0", value: [1, 2] },
  ]);
  expect(shrunk.anomaly).toBe("stale read");
  expect(shrunk.functions?.slice(-2)).toEqual(["write", "read"]);
});

it("keeps no operation only to make the run last", async () => {
  const { functions } = await shrunkFrom("vote-not-persisted", "promise-survives-restart", [
    { at: 3, f: "start-kill", value: { target: "all" } },
    { at: 4, f: "heal-kill", value: null },
    { at: 5, thread: 0, f: "read", key: "r0", value: null },
  ]);
  expect(functions).toEqual(["start-kill", "heal-kill", "idle"]);
});

/** A store whose leases follow the time of day keeps them while its clock is behind, and expires them at the healing. */
import { expect, it } from "vitest";
import type { FaultEffect } from "../../core/fault.ts";
import type { PlanInput } from "../../core/plan.ts";
import { spanFault } from "../../nemesis/spans.ts";
import { resolveTarget } from "../../nemesis/targets.ts";
import { projectOf } from "../../src/project/config.ts";
import { builtins } from "../../src/registry.ts";
import { runInMemory } from "../../src/run/stored-run.ts";

const BACK = { fault: "clock", target: "all", value: { kind: "jump-back", byMs: 3_600_000 } };
const LOADED = [{ load: true }, { wait: 3 }, BACK, { wait: 30 }];
const ACQUIRE = { f: "acquire", value: { ttl: 2 } };
const CAMPAIGN = { f: "campaign", value: { ttl: 2, value: 1 } };

it.each([
  ["registry", "its load", "lingering entry", LOADED],
  ["lease", "its load", "gone late", LOADED],
  ["election", "an observer", "gone late", [CAMPAIGN, BACK, { wait: 20 }, { f: "observe" }]],
  ["lock", "its holder", "gone late", [ACQUIRE, BACK, { wait: 20 }, { f: "keepalive" }]],
  ["lock", "a rival", "gone late", [ACQUIRE, BACK, { wait: 20 }, ACQUIRE]],
])("%s finds a late lease by %s", async (workload, _, name, script) => {
  const seenWith = async (bug: string): Promise<string[]> => {
    // A renewal after the jump cures a lease, so each grant makes the load abandon the lease before it.
    const workloadOptions = workload === "lease" ? { minTtl: 4, maxTtl: 4, pool: 1 } : {};
    const plan = { workload, workloadOptions, bug, script, nodes: 3, rate: 30, seed: 1, failFast: false };
    const { result } = await runInMemory(plan as PlanInput, builtins);
    return result.verdicts.flatMap(({ anomalies }) => anomalies.map((each) => each.name));
  };
  expect(await seenWith("lease-wall-clock")).toContain(name);
  expect(await seenWith("")).toEqual([]);
});

it("a user's fault excuses a late lease by its declared effect, whatever its name", async () => {
  const seenUnder = async (name: string, effect: FaultEffect | undefined, bug: string): Promise<string[]> => {
    const renamed = spanFault({
      name: "crash",
      summary: "kills a node",
      needs: ["processes"],
      colour: "red",
      effect,
      draw: () => ({}),
      async begin(cluster, { target }, random) {
        const [node] = await resolveTarget(String(target), cluster, random);
        await cluster.can.processes.kill(node);
        const heal = async () => {
          await cluster.can.processes.start(node);
          return { evidence: {}, hits: 1 };
        };
        return { evidence: { nodes: [node] }, heal };
      },
    });
    // The node stays down until the load has ended.
    const script = [{ load: true }, { wait: 3 }, { fault: name, target: "follower" }, BACK, { wait: 30 }];
    const plan = { workload: "registry", bug, script, nodes: 3, rate: 30, seed: 1, failFast: false };
    const { result } = await runInMemory(plan as PlanInput, projectOf({ faults: [renamed] }, "test"));
    return result.verdicts.flatMap(({ anomalies }) => anomalies.map((each) => each.name));
  };
  expect(await seenUnder("kill", undefined, "lease-wall-clock")).toContain("lingering entry");
  expect(await seenUnder("crash", "down", "lease-wall-clock")).toContain("lingering entry");
  expect(await seenUnder("crash", undefined, "lease-wall-clock")).not.toContain("lingering entry");
  expect(await seenUnder("crash", "down", "")).toEqual([]);
});

it("a run of the workload lease ends with a look at leases without keys, and at past revisions", async () => {
  const plan = { workload: "lease", nodes: 1, faults: [], duration: 10, rate: 30, seed: 1 };
  const { history, result } = await runInMemory(plan as PlanInput, builtins);
  const after = history.byFunction("read").at(-1)?.completeIndex ?? Infinity;
  const last = history.client.filter(({ type, invokeIndex }) => type === "ok" && invokeIndex > after);
  expect(new Set(last.map(({ f }) => f))).toEqual(new Set(["inspect", "recall"]));
  expect(result.validity).toBe("valid");
});

it.each<PlanInput>([
  { network: { latencyMs: 300, steady: true }, raftkv: { electionTicks: 50 } },
  { disk: { syncMs: 1_000 }, raftkv: { electionTicks: 100 } },
] as PlanInput[])("a store that is only slow passes with %j", async (slow) => {
  const plan = { workload: "lease", nodes: 3, faults: [], duration: 20, timeout: 30, seed: 1, ...slow };
  const { result } = await runInMemory(plan, builtins);
  expect(result.validity, result.summary).toBe("valid");
});

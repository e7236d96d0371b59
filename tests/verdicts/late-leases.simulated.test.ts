/** A store whose leases follow the time of day keeps them while its clock is behind, and expires them at the healing. */
import { expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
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

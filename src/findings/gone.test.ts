import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import type { PlanInput } from "../../core/plan.ts";
import { builtins } from "../registry.ts";
import { Gate } from "../run/gate/gate.ts";
import { resolve } from "../run/resolve.ts";
import { type Allowance, exitCodeOf, isGone } from "./gone.ts";
import { NO_PLAN } from "./presence.ts";

const store = mkdtempSync(join(tmpdir(), "faultline-gone-"));
afterAll(() => rmSync(store, { recursive: true }));

const USUAL: PlanInput = { workload: "register", nodes: 3, faults: ["kill"] };
const RUNS = 5_000;

interface Scenario {
  readonly settings?: PlanInput;
  /** The length of the search that found its bug. */
  readonly trials?: number;
}

/** The exit code for a scenario whose script passes, and whose own hunt would have this result. */
async function repro(
  { settings, trials = 0 }: Scenario,
  hunt: object,
  allowance: Allowance,
): Promise<number> {
  const given = { ...USUAL, ...settings };
  const foundBy = { cases: 0, trials, limits: {} };
  const question = { key: "scenario", signatures: [], plan: resolve(given, builtins), given, foundBy };
  const script = async () => ({ ...NO_PLAN, state: "gone" as const, why: undefined, runs: 1 });
  const search = async () => ({
    ...{
      cases: 0,
      trials: RUNS,
      valid: RUNS,
      invalid: 0,
      cpuSeconds: 0,
      faults: ["kill"],
      untriedFaults: [],
    },
    ...hunt,
  });
  const session = { project: builtins, gate: new Gate(builtins), store, rechecking: { search } };
  return exitCodeOf(await isGone(question, script, allowance, session as never));
}

/** Whether the hunt of the usual scenario lets another scenario pass, whose own hunt would have no valid run. */
async function isShared(other: Scenario, firstHunt: object = {}): Promise<boolean> {
  const allowance = { cleanHunts: new Map() };
  expect(await repro({}, firstHunt, allowance)).toBe(0);
  return (await repro(other, { valid: 0 }, allowance)) === 0;
}

it("scenarios with the same settings share a hunt only if it was whole and clean", async () => {
  expect(await isShared({ settings: { seed: 7 } })).toBe(true);
  expect(await isShared({}, { invalid: 1 })).toBe(false);
  expect(await isShared({}, { trials: 5, valid: 5 })).toBe(false);
});

it("a scenario that needs a longer hunt gets its own", async () => {
  expect(await isShared({ trials: 2 * RUNS })).toBe(false);
});

it.each<PlanInput>([
  { workload: "set" },
  { workloadOptions: { keys: 2 } },
  { bug: "vote-twice" },
  { nodes: 5 },
  { faults: ["kill", "pause"] },
  { target: "n1" },
  { maxFaultDuration: 9 },
  { raftkv: { preVote: false } },
  { network: { loss: 0.1 } },
  { availability: { outage: 3 } },
])("a scenario that differs by %j gets its own hunt", async (settings) => {
  expect(await isShared({ settings })).toBe(false);
});

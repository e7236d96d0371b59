import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it, vi } from "vitest";
import { countServerCpu } from "../../cluster/cpu-time.ts";
import type { PlanInput } from "../../core/plan.ts";
import { builtins } from "../registry.ts";
import { Gate } from "../run/gate/gate.ts";
import { resolve } from "../run/resolve.ts";
import { type Allowance, isGone } from "./gone.ts";
import { NO_PLAN } from "./presence.ts";

const store = mkdtempSync(join(tmpdir(), "faultline-gone-"));
afterAll(() => rmSync(store, { recursive: true }));

const given: PlanInput = { workload: "register", nodes: 3, faults: ["kill"] };
const foundBy = { cases: 0, trials: 0, limits: {} };
const question = { key: "scenario", signatures: [], plan: resolve(given, builtins), given, foundBy };
const PASSED = { ...NO_PLAN, state: "gone" as const, why: undefined, runs: 1 };
const CLEAN = {
  ...{
    cases: 0,
    trials: 9,
    valid: 9,
    invalid: 0,
    seconds: 1,
    cpuSeconds: 1,
    passed: { cases: 0, trials: 9 },
  },
  ...{ faults: ["kill"], ownFaults: ["kill"], untriedFaults: [] },
};

/** Asks about a scenario whose hunt has this result. */
async function repro(
  hunt: object,
  allowance: Allowance = {},
  script: Parameters<typeof isGone>[1] = async () => PASSED,
) {
  const search = vi.fn(async (_request) => ({ ...CLEAN, ...hunt }));
  const session = { project: builtins, gate: new Gate(builtins), store, search };
  const answer = await isGone(question, script, allowance, session as never);
  return { ...answer, request: search.mock.calls[0]?.[0] };
}

it.each([
  ["gone", {}],
  ["unknown", { valid: 2 }],
  ["unknown", { passed: { cases: 0, trials: 0 } }],
  ["unknown", { faults: ["pause"] }],
])("the state is %s after a short hunt with %j", async (state, hunt) => {
  expect(await repro(hunt, { trials: 10 })).toMatchObject({ state });
});

it("--budget prolongs the hunt, and leaves time for the other scenarios of a folder", async () => {
  const effort = { runs: 5_000, seconds: 500, cpuSeconds: 500 };
  expect((await repro({})).request.isOver(effort)).toBe(true);
  const { request } = await repro({}, { secondsLeft: () => 1_800, bugs: { all: 4, left: 3 } });
  expect([request.isOver(effort), request.budget]).toEqual([false, 600]);
});

it.each(["gone", "there"] as const)(
  "the hunt does not wait for a costly script, which may still end as %s",
  async (state) => {
    const lengths: number[] = [];
    const answer = await repro({}, {}, async ({ secondsLeft = () => 1 }) => {
      let runs = 0;
      for (; runs < 100 && secondsLeft() > 0; runs++) countServerCpu(1);
      lengths.push(runs);
      return { ...PASSED, runs, state: runs === 100 ? state : "unknown" };
    });
    expect([lengths, answer.state, answer.request !== undefined]).toEqual([[12, 100], state, true]);
  },
);

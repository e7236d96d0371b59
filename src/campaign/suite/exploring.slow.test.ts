/** The scripts of a night's hunt, round by round. No script is run. */

import { expect, it } from "vitest";
import { builtins } from "../../registry.ts";
import { DRAWN_SCRIPTS } from "../hunt/strategies/exploring.ts";
import { spaceOf } from "../space/space.ts";
import { HuntScripts } from "./exploring.ts";
import { scopeOfSuite } from "./scope.ts";

const space = spaceOf({ system: "raftkv" }, builtins);
const cell = { id: "hunt", hunt: true, seeds: { first: 0, length: Infinity } };
const PASS = {
  validity: "valid",
  isHit: true,
  summary: "",
  ...{ points: [], acts: [], violations: [] },
  counts: { operations: 1, events: 1, virtualSeconds: 1 },
  scope: { checked: [], notCompared: [], notTried: [] },
};
const hitting = (fault) => ({ faults: [{ fault, starts: 1, bites: 1 }] });

/** In each round, all scripts have the given outcome. */
async function night(...rounds) {
  const scripts = new HuntScripts(space, cell);
  const trials = [scripts.noted({ cell: cell.id, seed: 0, status: "valid", scope: PASS.scope, faults: [] })];
  for (const [round, outcome] of rounds.entries()) {
    const engine = {
      executor: { run: async () => ({ ...PASS, ...outcome }) },
      spent: () => ({ seconds: round, cpuSeconds: 0 }),
      remaining: () => 1,
      record: (trial) => trials.push(trial),
    };
    await scripts.round(round + 1, {}, engine).done;
  }
  const { checked, notTried } = scopeOfSuite([], new Map([[cell.id, trials]]), false);
  return { trials: trials.slice(1), checked, missing: notTried.map(({ what }) => what) };
}

it("goes on with one search, and counts each script once", async () => {
  const { trials, checked } = await night(hitting("kill"), hitting("kill"));
  expect(checked.find(({ what }) => what === "failover").count).toBe(2);
  expect(trials.map(({ operations }) => operations)).toEqual([100, 100]);
});

it("says what no round has reached", async () => {
  expect((await night(hitting("kill"))).missing).toContain("a change of members");
  const { missing } = await night(hitting("kill"), hitting("membership"));
  expect(missing).toContain("a transfer of leadership");
  expect(missing).not.toContain("a change of members");
  expect(missing).not.toContain(DRAWN_SCRIPTS);
});

it("says so if it ends before its first round of scripts", async () => {
  expect((await night()).missing).toEqual([DRAWN_SCRIPTS]);
});

it("says that a faultInterval takes the dense runs away", () => {
  const scripts = new HuntScripts(spaceOf({ system: "raftkv", faultInterval: 2 }, builtins), cell);
  const { scope } = scripts.noted({ cell: cell.id, seed: 0, status: "valid", scope: PASS.scope, faults: [] });
  expect(scope.notTried.filter(({ isRoutine }) => !isRoutine)).toMatchObject([
    { remedy: expect.stringContaining("faultInterval") },
  ]);
});

/** A long hunt runs every case of `explore`. The results are invented, and no plan is run. */

import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import type { PlanInput } from "../../../../core/plan.ts";
import { defineSystem } from "../../../../systems/define.ts";
import accounts from "../../../../workloads/defined/testdata/system.ts";
import { projectOf } from "../../../project/config.ts";
import { builtins } from "../../../registry.ts";
import { WHOLE } from "../../../settings/shard.ts";
import type { Engine } from "../../engine.ts";
import type { CaseEntry, Explorer } from "../../explore/explorer.ts";
import { caseSourceOf } from "../../explore/source.ts";
import { type Space, spaceOf } from "../../space/space.ts";
import { Hunter } from "../hunter.ts";
import { summarize } from "../summary.ts";
import { casesOfHunt } from "./exploring.ts";
import { LaterCases, TRIALS_BEFORE_LATER_CASES } from "./later-cases.ts";

const SERVICE = fileURLToPath(new URL("../../explore/testdata/services.mjs", import.meta.url));
const PASS = {
  validity: "valid",
  isHit: true,
  points: [],
  faults: [],
  counts: { operations: 1, events: 1, virtualSeconds: 1 },
  scope: { checked: [], notCompared: [], notTried: [] },
};

/** Collects the plans of the cases, apart from drawn scripts. */
function engineFor(absorb: (entry: CaseEntry) => unknown) {
  const [plans, journal] = [new Set<string>(), [] as CaseEntry[]];
  const run = async (_: unknown, { plan, reached }: { plan: PlanInput; reached?: unknown }) => {
    if (reached === undefined) plans.add(JSON.stringify(plan));
    return PASS;
  };
  const record = (entry: CaseEntry) => [journal.push(entry), absorb(entry)];
  const engine = {
    executor: { run },
    spent: () => ({ seconds: 0, cpuSeconds: 0 }),
    remaining: () => 1,
    record,
  };
  return { engine: engine as unknown as Engine<CaseEntry>, plans, journal };
}

/** A hunter whose random runs have had their share. */
const hunterOf = (space: Space) =>
  Object.assign(new Hunter(space, 1, undefined, undefined, { shard: WHOLE }), { cost: Infinity });

async function hunted(space: Space, trials: number) {
  const hunter = hunterOf(space);
  hunter.ledger.trials.valid = trials;
  const { engine, ...seen } = engineFor((entry) => hunter.absorbCase(entry));
  for (let turn = 0; turn < 800; turn++) await hunter.exploring.propose({ engine }, 1 / 3);
  return { ...seen, hunter };
}

it.each([{}, { workload: "bank" }, { faults: [] }])(
  "a long hunt of a store with %j has all scripts",
  async (input) => {
    const all = spaceOf({ system: "raftkv", ...input }, builtins);
    const space = { ...all, workloads: all.workloads.filter(({ name }) => /^(register|bank)$/.test(name)) };
    const explorer = caseSourceOf(space, 1);
    const { engine, plans } = engineFor((entry) => explorer.absorb(entry));
    while (explorer.open.size > 0) await explorer.next(engine, []);
    const long = await hunted(space, TRIALS_BEFORE_LATER_CASES);
    expect(plans.size).toBeGreaterThan(0);
    expect([...plans].filter((plan) => !long.plans.has(plan))).toEqual([]);

    const resumed = hunterOf(space);
    for (const entry of long.journal) resumed.absorbCase(entry);
    expect(resumed.exploring.explored().scope).toEqual(long.hunter.exploring.explored().scope);
  },
);

it("counts the faults and the code that only its scripts have reached", async () => {
  const hunter = hunterOf(spaceOf({ system: "raftkv" }, builtins));
  hunter.unreached = {
    "kv.js": [
      [10_000, 20_000],
      [50_000, 60_000],
    ],
  };
  const faults = [{ fault: "kill", starts: 1, hits: 1 }];
  const outcome = { ...PASS, faults, unreached: { "kv.js": [[50_000, 60_000]] } };
  const { engine } = engineFor((entry) => hunter.absorbCase("case" in entry ? { ...entry, outcome } : entry));
  await hunter.next(engine);
  expect(summarize(hunter).coverage).toMatchObject({
    faults: { covered: ["kill"] },
    unreachedLines: [{ line: 5 }],
  });
});

it("a long hunt also compares a service that has properties with serial runs", () => {
  const api = { ports: [8080], program: () => ({ command: ["node", SERVICE] }) };
  const system = defineSystem({
    name: "bank",
    entry: "api",
    services: { store: api, api },
    workloads: accounts.workloads.slice(0, 1),
  });
  const space = spaceOf({}, projectOf({ systems: [system] }, "config"));
  const hunter = new Hunter(space, 1);
  hunter.ledger.trials.valid = TRIALS_BEFORE_LATER_CASES;
  const opening = casesOfHunt(space, 1);
  const later = new LaterCases(hunter, opening);
  void later.next(engineFor(() => {}).engine, () => [], 1);
  expect(opening).toMatchObject({ subjects: [{ compares: false }] });
  expect(later.source).toMatchObject({ subjects: (caseSourceOf(space, 1) as Explorer).subjects });
  expect(later.source).toMatchObject({ subjects: [{ compares: true }] });
});

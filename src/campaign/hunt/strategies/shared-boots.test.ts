import { expect, it } from "vitest";
import type { SnapshotOutcome } from "../../../run/branching/snapshots.ts";
import { Ledger } from "../ledger.ts";
import type { Space } from "../space.ts";
import type { HuntTask, Observation } from "../trial.ts";
import { doubts, sharedBoots, withBoot } from "./shared-boots.ts";

function observed(boot: number, branching?: SnapshotOutcome): Observation {
  const empty = { violations: [], faults: [], points: [], successes: {} };
  const counts = { operations: 1, virtualSeconds: 1 };
  return { ...empty, counts, validity: "valid", cost: { boot, load: 1, end: 0 }, branching } as never;
}

/** A hunt with invented costs. `outcomes` are those of the first trials that may branch. */
function hunted({
  boot = 4,
  isCostly = true,
  seconds = 600,
  trials = 60,
  fixed = {},
  outcomes = [] as string[],
}) {
  const space = { deterministic: true, fixed } as Space;
  const [boots, repeats] = [sharedBoots({ space, sizer: { isCostly } }), doubts()];
  const ledger = new Ledger();
  const tasks = Array.from({ length: trials }, (_, seed) => {
    const turn = { workload: { name: "w" }, left: { seconds, trials: trials - seed, running: 0 } };
    const doubted = repeats.applies() ? repeats.propose().trial : undefined;
    const shared = boots.applies() ? boots.propose(turn)?.shared : undefined;
    const choices = { rate: seed, timeout: seed, ...shared?.choices };
    const drawn: HuntTask = {
      plan: { seed },
      draft: { seed, workload: "w", faults: [], choices },
      known: [],
    };
    const task = doubted ?? (shared ? { ...withBoot(space, drawn, shared.boot), mayBranch: true } : drawn);
    const branching = task.mayBranch ? ((outcomes.shift() ?? "used") as SnapshotOutcome) : undefined;
    const result = observed(branching === "used" ? 0 : boot, branching);
    for (const each of [boots, repeats]) each.absorb({ task, seen: result, isOrdinary: true }, 2 / 3);
    ledger.absorb(task, result);
    return task;
  });
  return { tasks, ledger };
}

it("shares the settings of a trial but not its load, and leaves a third of the time to other boots", () => {
  const tasks = hunted({}).tasks.slice(3, 58);
  const shared = tasks.filter(({ mayBranch }) => mayBranch);
  expect(shared).toHaveLength(50);
  for (const { plan, draft } of shared) {
    expect(plan.bootSeed).toBe(2);
    expect(draft.choices).toEqual({ rate: plan.seed, timeout: 2 });
  }
});

it.each([
  { isCostly: false },
  { boot: 0.3 },
  { seconds: 30 },
  { seconds: Infinity },
  { trials: 10 },
  { fixed: { setupSnapshot: false } },
])("shares no boot with %o", (hunt) => {
  expect(hunted(hunt).tasks.filter(({ plan }) => plan.bootSeed !== undefined)).toEqual([]);
});

it("stops sharing if there is no snapshot", () => {
  expect(hunted({ outcomes: ["useless"] }).tasks.filter(({ mayBranch }) => mayBranch)).toHaveLength(1);
});

it("after a doubt, counts no branch as valid, and repeats each from the start", () => {
  const { tasks, ledger } = hunted({ outcomes: ["used", "used", "differs"] });
  const branches = tasks.filter(({ mayBranch }) => mayBranch);
  const repeated = tasks.filter(({ mayBranch, plan }) => !mayBranch && plan.bootSeed !== undefined);
  expect(branches).toHaveLength(3);
  expect(repeated.map(({ plan }) => plan)).toEqual(branches.slice(0, 2).map(({ plan }) => plan));
  expect(ledger.trials).toMatchObject({ valid: 58, unknown: 2 });
  expect(ledger.rounds).toBe(58);
});

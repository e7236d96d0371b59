/** Which recoveries a search makes for an invented store, which sends a snapshot to a node that has missed enough writes. */
import { expect, it } from "vitest";
import type { Step } from "../../../../../core/script/steps.ts";
import { builtins } from "../../../../registry.ts";
import { spaceOf, whyRefused } from "../../../space/space.ts";
import { DrawnSearch } from "./search.ts";
import { EVENT } from "./situations.ts";
import { Bisection, costlyWritesIn, servedWritesIn } from "./sizes.ts";
import { KEYS } from "./sketch.ts";

const raftkv = spaceOf({ system: "raftkv", workload: "register" }, builtins);
const space = {
  ...raftkv,
  nodes: [3],
  system: { ...raftkv.system, logs: { events: { "snapshot-restored": /./ } } },
};
const OPERATIONS_OF_OPENING = 2_000;

/** The writes that the first absent node misses, and those that it gets. */
function absenceIn(steps: readonly Step[]) {
  const from = steps.findIndex(({ fault }) => fault === "partition");
  const back = steps.findIndex(({ heal }) => heal);
  const during = steps.slice(from, back);
  return {
    back,
    earlier: servedWritesIn(steps.slice(0, from)),
    missed: servedWritesIn(during),
    stranded: during.find(({ key }) => key === KEYS.stranded)?.times ?? 0,
    changesMembers: during.some(({ fault, on }) => fault === "membership" && on),
  };
}

function searched(kept: number, count: number, faults = ["partition", "snapshot"]) {
  const search = new DrawnSearch(space as never, 1, true);
  const style = { nodes: 3, hasLeader: true, failsOver: true, readsFollowers: true, hasEnding: true };
  const operations = { single: { write: "write", read: "read" }, further: [] };
  const subject = { workload: "register", style, operations, faults, requests: [] } as never;
  search.absorb({ subject } as never, { counts: { operations: OPERATIONS_OF_OPENING } } as never);
  const scripts = Array.from({ length: count }, () => {
    const script = search.next(subject, { isOwed: true } as never);
    const { back, missed } = absenceIn(script.steps);
    const place = { state: "lagging", step: back + 1, nodes: "all", nth: 1 };
    const act = missed > kept ? { name: EVENT, target: "snapshot-restored" } : { name: "send", target: "n1" };
    const situations = [{ ...place, ...act }];
    const operations = script.steps.reduce((sum, { times = 1 }) => sum + times, 50);
    const result = { validity: "valid", acts: [], situations, counts: { operations } } as never;
    search.absorb({ ...script, subject } as never, result);
    script.learn?.(result);
    return { ...script, operations };
  });
  return { search, scripts, recoveries: scripts.filter(({ event }) => event === "recovery") };
}

it.each([10, 25, 40, 100, 500])(
  "strands more writes than a snapshot covers, if %i entries are kept",
  (kept) => {
    const { recoveries } = searched(kept, kept > 100 ? 100 : 15);
    const { missed, stranded } = absenceIn(recoveries[0].steps);
    expect(missed).toBeGreaterThan(kept);
    expect(stranded).toBeGreaterThan(missed);
  },
);

it("lets a node return both before and after the requests to it have timed out", () => {
  const { recoveries } = searched(40, 30);
  const isLate = recoveries.map(({ steps }) => steps[absenceIn(steps).back - 1].wait > 20);
  expect(isLate.slice(0, 2)).toEqual([true, false]);
});

it("narrows the threshold down, and tries numbers on both sides of it", () => {
  const { search, recoveries } = searched(40, 400);
  const { below, above } = search.reached.lagForSnapshot;
  expect([below < 40, above >= 40, above - below < 8]).toEqual([true, true, true]);
  const sides = recoveries.slice(6).map(({ steps }) => absenceIn(steps).missed > 40);
  expect(new Set(sides)).toEqual(new Set([true, false]));
});

it("lets a leader with a compacted log lose a change of members, in scripts that a user could have written", () => {
  const { recoveries } = searched(40, 150, ["partition", "snapshot", "membership", "kill"]);
  expect(absenceIn(recoveries[1].steps)).toMatchObject({ changesMembers: true, missed: 1, earlier: 72 });
  expect(recoveries.flatMap(({ steps }) => whyRefused(raftkv, { nodes: 3, script: steps }) ?? [])).toEqual(
    [],
  );
});

it("makes no recovery before it has seen a snapshot", () => {
  expect(searched(Infinity, 100).recoveries).toEqual([]);
});

it("gives costly recoveries at most a third of the operations", () => {
  const { scripts, recoveries } = searched(1_000, 300);
  const all = scripts.reduce((sum, { operations }) => sum + operations, OPERATIONS_OF_OPENING);
  const costly = recoveries.reduce((sum, { steps }) => sum + costlyWritesIn(steps), 0);
  expect(costly).toBeGreaterThan(2_000);
  expect(costly).toBeLessThanOrEqual(all / 3);
});

it("trusts a larger number once a smaller one has been enough only now and then", () => {
  const bisection = new Bisection();
  bisection.note(8, false);
  expect(bisection.threshold).toBeUndefined();
  bisection.note(70, true);
  bisection.note(23, true);
  expect(bisection.threshold).toEqual({ below: 8, above: 23 });
  bisection.note(23, false);
  expect(bisection.threshold).toEqual({ below: 23, above: 70 });
});

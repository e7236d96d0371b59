/**
 * The law: the two sides of a comparison differ only in the system under test. Each version of an edited test runs under
 * the same conditions on both sides, and every setting that still differs is named. A test that may be
 * another one under a new name, but has other options, is not compared.
 */
import { expect, it } from "vitest";
import { matchTests, type SideName, suiteOfRound } from "../../src/campaign/suite/commits/tests.ts";
import { cellsOf, parseSuite, type Suite } from "../../src/campaign/suite/suite.ts";
import { byPath, type Settings } from "../../src/settings/spellings.ts";
import { cases } from "./testing/cases.ts";
import { type Dice, forStories } from "./testing/drawing.ts";

const CONDITIONS = {
  faults: [["clock"], ["clock", "partition"]],
  workload: ["register", "set"],
  rate: [10, 20],
  duration: [5, 9],
  timeout: [2, 4],
  nodes: [3, 5],
  faultInterval: [2, 3],
  "network.latencyMs": [2, 20],
  "workloadOptions.reads": [0.2, 0.7],
  "availability.outage": [3, 30],
};
const OPTIONS = { "raftkv.electionTicks": [10, 20], "raftkv.preVote": [true, false] };

/** Each setting is written for the suite, for the matrix or under `vary`, or is left out. */
function suiteOf(dice: Dice, name: string, settings: Settings): Suite {
  const [shared, base, vary]: Record<string, unknown>[] = [{}, {}, {}];
  for (const [path, value] of Object.entries(settings))
    if (value !== undefined && dice.oneIn(12)) vary[path] = [value];
    else if (value !== undefined) dice.oneOf([shared, base])[path] = value;
  return parseSuite({ name: "s", base: shared, matrices: [{ name, base, vary, hunt: dice.oneIn(8) }] }, "s");
}

function conditionsIn(suite: Suite) {
  return cellsOf(suite, () => {}).map(({ plan, hunt }) => ({
    hunt,
    ...Object.fromEntries(Object.entries(byPath([plan])).filter(([path]) => !(path in OPTIONS))),
  }));
}

it("both sides run each version of an edited test under the same conditions", () =>
  forStories(cases({ quick: 60, long: 2_000 }), "edits", async (dice) => {
    const all = Object.entries({ ...CONDITIONS, ...OPTIONS });
    const draw = (values: readonly unknown[]): unknown => dice.oneOf([undefined, ...values]);
    const before = Object.fromEntries(all.map(([path, values]) => [path, draw(values)]));
    const after = Object.fromEntries(
      all.map(([path, values]) => [path, dice.oneIn(6) ? draw(values) : before[path]]),
    );
    const [a, b] = [suiteOf(dice, "m", before), suiteOf(dice, dice.oneIn(4) ? "renamed" : "m", after)];
    const tests = matchTests(a, b, (plan) => plan);
    const batches = tests.map((test) => ({ test, first: 0, seeds: 1 }));
    const runOn = (side: SideName): Suite => parseSuite(suiteOfRound(b, side, batches).suite, side);
    expect(conditionsIn(runOn("a"))).toEqual(conditionsIn(runOn("b")));
    expect(conditionsIn(runOn("b"))).toEqual(expect.arrayContaining([a, b].flatMap(conditionsIn)));
    const [x, y] = [runOn("a"), runOn("b")].map((suite) => byPath([cellsOf(suite, () => {})[0].plan]));
    if (tests[0].onlyIn !== undefined) {
      // The commit has no such test, so it would run with the options of the working tree.
      const isEdited = Object.keys(OPTIONS).some((path) => before[path] !== after[path]);
      const isSameKind = a.matrices[0].hunt === b.matrices[0].hunt;
      expect(tests[0].doubt !== undefined).toBe(isEdited && isSameKind);
      for (const path of Object.keys(OPTIONS))
        expect(tests[0].lent?.includes(path)).toBe(after[path] !== undefined && after[path] !== before[path]);
      return;
    }
    for (const path of Object.keys(OPTIONS)) {
      expect([x[path], y[path]]).toEqual([before[path], after[path]]);
      expect(tests[0].edits?.options.includes(path) ?? false).toBe(before[path] !== after[path]);
    }
  }));

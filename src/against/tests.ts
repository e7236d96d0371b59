/** Matches the tests of two forms of a suite, and writes the suite of one round for either side. */
import { isDeepStrictEqual } from "node:util";
import { unlessThrown } from "../../core/attempt.ts";
import { isObject } from "../../core/history/json.ts";
import { combinations, type PlanInput } from "../../core/plan.ts";
import { parsePlan } from "../../systems/plan.ts";
import { counterparts, outlinesOf } from "../campaign/suite/limits/matching.ts";
import { isMeasured } from "../campaign/suite/readings.ts";
import {
  type Cell,
  cellsOf,
  choicesIn,
  eachOnce,
  type Matrix,
  plansOf,
  type Suite,
} from "../campaign/suite/suite.ts";
import { byPath, type Complete, type Settings } from "../settings/spellings.ts";

/** A is the commit, and B is the working tree. */
export type SideName = "a" | "b";

/** A test of either side. Each side has a matrix of this test alone, whose `base` includes that of the suite. */
export interface Test {
  readonly cell: Cell;
  /** The settings that B's suite and B's system give it, by their paths. */
  readonly given: Settings;
  readonly a: Matrix;
  readonly b: Matrix;
  /** Set if only the suite of this side has the test. The other side runs the same version. */
  readonly onlyIn?: SideName;
}

/** Trials of one test that both sides run. */
export interface Batch extends Pick<Matrix, "first" | "seeds"> {
  readonly test: Test;
  /** A plan with which a hunt has failed in B. The trials then run this plan instead of hunting. */
  readonly plan?: Settings | undefined;
}

/** These settings say how long the clients watch, and not what the system does. */
const PATIENCE = ["duration", "timeout"] as const;

/** The tests of B, and then those that only A has. Throws UsageError. */
export function matchTests(a: Suite, b: Suite, complete: Complete): Test[] {
  const matches = counterparts(outlinesOf(b), outlinesOf(a));
  const earlier = new Map(singleTests(a).map((single) => [single.cell.id, single]));
  const whole = (plan: PlanInput): PlanInput => unlessThrown(() => complete(plan)) ?? plan;
  const cells = cellsOf(b, () => {}, complete);
  const tests = singleTests(b).map(({ matrix, cell: written }, i): Test => {
    const cell = cells[i] as Cell;
    const test = { cell, given: byPath([complete(cell.plan)]), b: matrix };
    const old = earlier.get(matches.get(cell.id)?.id ?? "");
    if (old === undefined) return { ...test, a: matrix, onlyIn: "b" };
    if (!isMeasured(cell)) return { ...test, a: old.matrix };
    // A longer run, or a longer wait for a response, would see more of the same system, and so seem slower.
    const before = unlessThrown(() => parsePlan(whole(old.cell.plan)));
    const raised = PATIENCE.filter((field) => Number(written.plan[field]) > Number(before?.[field]));
    const chosen = combinations(old.matrix.vary)[0]?.settings ?? {};
    const base = byPath([
      old.matrix.base,
      chosen,
      ...raised.map((field) => ({ [field]: written.plan[field] })),
    ]);
    return { ...test, a: { ...old.matrix, base: base as Matrix["base"], vary: {} } };
  });
  // If a test may have been replaced rather than edited, its old version runs as well.
  const kept = new Set([...matches.values()].flatMap(({ id, isGuess }) => (isGuess ? [] : id)));
  const removed = [...earlier.values()]
    .filter(({ cell }) => !kept.has(cell.id))
    .map(({ matrix, cell }): Test => {
      const id = tests.some((test) => test.cell.id === cell.id) ? `${cell.id} (removed)` : cell.id;
      const plan =
        cell.hunt || cell.explore ? { ...cell.plan, place: whole(cell.plan).place } : whole(cell.plan);
      return {
        cell: { ...cell, id, plan },
        given: byPath([whole(cell.plan)]),
        a: matrix,
        b: matrix,
        onlyIn: "a",
      };
    });
  return [...tests, ...removed];
}

/** The test for sides whose files lie in these folders. Its settings may name the files of either side, or of the `original`. */
export function relocated(test: Test, tops: Record<SideName, string>, original: string): Test {
  const on = (side: SideName): Matrix =>
    JSON.parse(
      [original, tops.a, tops.b].reduce(
        (text, top) => text.replaceAll(`"${top}/`, () => `"${tops[side]}/`),
        JSON.stringify(test[side]),
      ),
    );
  return { ...test, a: on("a"), b: on("b") };
}

/** A suite with the side's matrix of each batch. `ids` leads from its cells to their tests. */
export function suiteOfRound({ name }: Suite, side: SideName, batches: readonly Batch[]) {
  const ids = new Map<string, string>();
  const matrices = batches.map(({ test, first, seeds, plan }, i): Matrix => {
    const own = test[side];
    const { untilBudget: _, reference: _reference, ...rest } = plan ? withPlan(own, plan, test.given) : own;
    const isTaken = batches.findIndex((each) => each.test.b.name === test.b.name) < i;
    const matrix = {
      ...rest,
      name: isTaken ? `${test.b.name}.part${i + 1}` : test.b.name,
      first,
      seeds,
      // The rounds repeat what has failed, and a test that one side cannot run must not stop the other tests.
      reruns: 0,
      required: side === "b" && test.onlyIn === undefined && own.required,
    };
    ids.set(idOf(matrix), test.cell.id);
    return matrix;
  });
  return { suite: { name, matrices }, ids };
}

/** Only what the hunt has drawn is taken over, since the bug may have come with a setting that is `given` to B. */
function withPlan({ hunt: _, ...matrix }: Matrix, plan: Settings, given: Settings): Matrix {
  const drawn = Object.entries(byPath([plan])).filter(
    ([path, value]) =>
      path !== "seed" && (path === "workload" || path === "faults" || !isDeepStrictEqual(value, given[path])),
  );
  return { ...matrix, base: byPath([matrix.base, Object.fromEntries(drawn)]) as Matrix["base"] };
}

/** A matrix for each test, in the order of `cellsOf`. */
function singleTests(suite: Suite): { readonly matrix: Matrix; readonly cell: Cell }[] {
  const matrices = suite.matrices.flatMap((matrix) => {
    const scenarios = isObject(matrix.scenarios)
      ? Object.entries(matrix.scenarios).map(([name, file]) => ({ scenarios: { [name]: file } }))
      : [{}];
    return scenarios.flatMap((one) =>
      combinations(eachOnce(matrix.vary)).map(({ settings }) => ({
        ...matrix,
        ...one,
        vary: Object.fromEntries(Object.entries(settings).map(([path, value]) => [path, [value]])),
      })),
    );
  });
  return cellsOf(suite, () => {}).map((cell, i) => {
    const matrix = matrices[i] as Matrix;
    // A scenario takes only some of the suite's settings.
    const shared = cell.scenario
      ? changesFrom(plansOf({ ...suite, base: {}, matrices: [matrix] })[0] ?? {}, cell.plan)
      : suite.base;
    return { cell, matrix: { ...matrix, base: byPath([shared, matrix.base]) as Matrix["base"] } };
  });
}

/** The settings of `after` that `before` lacks, by their paths. */
export function changesFrom(before: Settings, after: Settings): Settings {
  const old = byPath([before]);
  return Object.fromEntries(
    Object.entries(byPath([after])).filter(([path, value]) => !isDeepStrictEqual(value, old[path])),
  );
}

function idOf(single: Matrix): string {
  return [single.name, choicesIn(single, "suite")[0]?.special].filter(Boolean).join(": ");
}

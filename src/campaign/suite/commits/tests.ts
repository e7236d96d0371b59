/** Matches the tests of two forms of a suite, and writes the suite of one round for either side. */
import { isDeepStrictEqual } from "node:util";
import { unlessThrown } from "../../../../core/attempt.ts";
import { isObject } from "../../../../core/history/json.ts";
import { combinations, type PlanInput } from "../../../../core/plan.ts";
import { listed } from "../../../../reports/html/format.ts";
import { byPath, type Complete, type Settings } from "../../../settings/spellings.ts";
import { counterparts, doubtOf, isOption, outlinesOf } from "../limits/matching.ts";
import { canonicalJson, kindOf } from "../readings.ts";
import { type Cell, cellsOf, choicesIn, eachOnce, type Matrix, plansOf, type Suite } from "../suite.ts";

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
  /** Set if both suites have the test. */
  readonly edits?: Edits;
  /** For a test that only B has: the options that no test of A sets so. A runs with them all the same. */
  readonly lent?: readonly string[];
  /** Set if only B has the test, and only A has another test of its kind. */
  readonly mayBeRenamed?: boolean;
  /** Set if that other test has other options. This test is then not compared, for this reason. */
  readonly doubt?: string | undefined;
}

/** The settings in which two versions of a test differ: the `options` of the system, and the `conditions` that it meets. */
interface Edits {
  /** The id of the test in A's suite. */
  readonly id: string;
  readonly options: readonly string[];
  readonly conditions: readonly string[];
}

/** Whether the commit's suite has no test with these conditions. */
export function isNewInB({ onlyIn, edits }: Test): boolean {
  return onlyIn === "b" || Boolean(edits?.conditions.length);
}

/** What the reader must know about a test that the working tree has edited or removed. */
export function remarksOn({ cell: { id }, onlyIn, edits, lent = [], doubt }: Test): string[] {
  const { conditions = [], options = [] } = edits ?? {};
  return [
    onlyIn === "a" &&
      !id.endsWith(OLD) &&
      `The working tree no longer has the test "${id}", so both sides have run the commit's version.`,
    conditions.length > 0 &&
      `The working tree has changed ${listed(conditions)} in the test "${id}", so both sides have run both versions of the test.`,
    options.length > 0 &&
      `In the test "${id}", each side has run with its own value of ${listed(options.map((name) => `"${name}"`))}.`,
    lent.length > 0 &&
      doubt === undefined &&
      `The commit has no test "${id}", so it has run that test with the working tree's ${listed(lent)}.`,
  ].flatMap((remark) => remark || []);
}

/** Trials of one test that both sides run. */
export interface Batch extends Pick<Matrix, "first" | "seeds"> {
  readonly test: Test;
  /** A plan with which a hunt has failed in B. The trials then run this plan instead of hunting. */
  readonly plan?: Settings | undefined;
  /** Set if the trials are measuring runs. The batches of one round agree in this. */
  readonly isMeasuring?: boolean | undefined;
}

const OLD = " (before the edit)";

/**
 * The tests of B, and then those that only A has. Both sides run a test under the same conditions, and each keeps only its
 * own options of the system. Paths that differ only in the `folders` of the sides are equal. Throws UsageError.
 */
export function matchTests(a: Suite, b: Suite, complete: Complete, folders: readonly string[] = []): Test[] {
  const matches = counterparts(outlinesOf(b), outlinesOf(a));
  const earlier = new Map(singleTests(a).map((single) => [single.cell.id, single]));
  const matched = new Set(matches.values());
  const lost = [...earlier.values()].filter(({ cell }) => !matched.has(cell.id));
  const whole = (plan: PlanInput): PlanInput => unlessThrown(() => complete(plan)) ?? plan;
  const cells = cellsOf(b, () => {}, complete);
  const tests = singleTests(b).map(({ matrix }, i): Test => {
    const cell = cells[i] as Cell;
    const test = { cell, given: byPath([complete(cell.plan)]), b: matrix };
    const id = matches.get(cell.id) ?? "";
    const old = earlier.get(id)?.matrix;
    if (old === undefined) {
      const optionsAgainst = (other: Matrix) => editsOf(other, matrix, folders).options;
      const lent = Object.keys(optionsIn(settingsIn(matrix))).filter(
        (path) =>
          path !== "system" &&
          [...earlier.values()].every((each) => optionsAgainst(each.matrix).includes(path)),
      );
      const rivals = lost.filter((each) => kindOf(each.cell) === kindOf(cell));
      const rival = rivals.find((each) => optionsAgainst(each.matrix).length > 0);
      const doubt = rival && doubtOf(cell.id, rival.cell.id, optionsAgainst(rival.matrix));
      return { ...test, a: matrix, onlyIn: "b", lent, mayBeRenamed: rivals.length > 0, doubt };
    }
    const edits = { ...editsOf(old, matrix, folders), id };
    return { ...test, edits, a: edits.conditions.length > 0 ? withOptionsOf(old, matrix) : old };
  });
  // The old version of an edited test runs as well.
  const heirs = new Map(tests.flatMap((test) => (test.edits ? [[test.edits.id, test] as const] : [])));
  const removed = [...earlier.values()]
    .filter(({ cell }) => heirs.get(cell.id)?.edits?.conditions.length !== 0)
    .map(({ matrix, cell }): Test => {
      const heir = heirs.get(cell.id);
      const isTaken = tests.some((test) => test.cell.id === cell.id);
      const id = `${cell.id}${heir ? OLD : isTaken ? " (removed)" : ""}`;
      const plan =
        cell.hunt || cell.explore ? { ...cell.plan, place: whole(cell.plan).place } : whole(cell.plan);
      return {
        cell: { ...cell, id, plan },
        given: { ...byPath([whole(cell.plan)]), ...optionsIn(heir?.given ?? {}) },
        a: matrix,
        b: heir ? { ...withOptionsOf(heir.b, matrix), known: heir.b.known } : matrix,
        onlyIn: "a",
      };
    });
  return [...tests, ...removed];
}

function optionsIn(settings: Settings): Settings {
  return Object.fromEntries(Object.entries(settings).filter(([path]) => isOption(path)));
}

function settingsIn({ base, vary }: Matrix): Settings {
  return byPath([base, combinations(vary)[0]?.settings ?? {}]);
}

function editsOf(before: Matrix, after: Matrix, folders: readonly string[]): Omit<Edits, "id"> {
  const textOf = (value: unknown): string =>
    folders.reduce((text, folder) => text.replaceAll(`${folder}/`, "/"), canonicalJson(value ?? null));
  const differing = (x: Settings, y: Settings): string[] =>
    Object.keys({ ...x, ...y }).filter((path) => textOf(x[path]) !== textOf(y[path]));
  const searchOf = ({ hunt, explore, scenarios }: Matrix): Settings => ({
    hunt: hunt === true,
    explore: explore === true,
    scenarios: Object.values(scenarios ?? {}),
  });
  const paths = differing(settingsIn(before), settingsIn(after));
  return {
    conditions: [...paths.filter((path) => !isOption(path)), ...differing(searchOf(before), searchOf(after))],
    options: paths.filter(isOption),
  };
}

/** The `test`, for the system as the matrix `own` sets it up. */
export function withOptionsOf(own: Matrix, test: Matrix): Matrix {
  const base = Object.fromEntries([
    ...Object.entries(settingsIn(test)).filter(([path]) => !isOption(path)),
    ...Object.entries(optionsIn(settingsIn(own))),
  ]);
  return { ...test, base: base as Matrix["base"], vary: {} };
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

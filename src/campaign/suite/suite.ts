/**
 * A suite: what to run, as a value. Each matrix gives a cell for every combination of what it varies, and each cell
 * is run with several seeds.
 */

import { z } from "zod";
import { isObject } from "../../../core/history/json.ts";
import { int } from "../../../core/plan/bounds.ts";
import { combinations, type PlanInput, parse } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { Plan, parsePlan } from "../../../systems/plan.ts";
import { WATCHED } from "../../metrics/table.ts";
import type { Scenario } from "../../scenarios/scenario.ts";
import { requireFewCells } from "../../settings/limits.ts";
import { FolderName, Name } from "../../settings/names.ts";
import type { Shard } from "../../settings/shard.ts";
import { byPath, type Complete, planOf, type Settings } from "../../settings/spellings.ts";
import { scenarioSettings, scenariosOf } from "./scenarios.ts";

const settings = z.record(z.string(), z.json());

/** How many nights of a suite are shown. */
export const NIGHTS = 30;

const reference = z.string().min(1).optional();

export const Matrix = z.strictObject({
  name: Name.describe("unique in the suite"),
  base: settings.default({}).describe("plan settings that override those of the suite"),
  vary: z
    .record(z.string(), z.array(z.json()).min(1))
    .default({})
    .describe(
      "for each setting, by its path, the values that it takes; every combination is one test of the suite",
    ),
  seeds: int(1, 1_000_000).default(1).describe("how many runs each test makes, each with a seed of its own"),
  untilBudget: z
    .boolean()
    .optional()
    .describe("with `--budget`, each test goes on with further seeds until the budget ends"),
  first: int(0, Number.MAX_SAFE_INTEGER).default(0).describe("the first seed"),
  reruns: int(0, 100).default(2).describe("how often a run that failed on a real cluster is repeated"),
  known: z
    .array(z.string())
    .default([])
    .describe("anomalies, each written as `checker: anomaly`, that are reported but do not fail the suite"),
  required: z
    .boolean()
    .default(true)
    .describe("if false, a machine that cannot run the matrix skips it with a note"),
  hunt: z
    .boolean()
    .optional()
    .describe("each test is a hunt of `seeds` runs, which chooses every setting that the test does not give"),
  explore: z
    .boolean()
    .optional()
    .describe("each seed explores the test's service, as `faultline explore --keep-going`"),
  scenarios: z
    .union(
      [z.string().min(1), z.array(z.string().min(1)).min(1), z.record(z.string(), settings)],
      "expected the path of a scenario file or of a folder, or a list of paths",
    )
    .optional()
    .describe("scenario files or folders, relative to the suite's file; each scenario is one test"),
  reference: reference.describe("replaces the suite's `reference` for the tests of this matrix"),
});
export type Matrix = z.infer<typeof Matrix>;

export const Suite = z.strictObject({
  name: FolderName.describe(
    "the suite's name, which also names its folder; it may have spaces and letters of any language",
  ),
  base: settings.default({}).describe("plan settings that all tests share"),
  matrices: z.array(Matrix).min(1).describe("what to run"),
  maxSlowdown: z
    .partialRecord(z.enum(WATCHED), z.number().min(1))
    .optional()
    .describe(
      `for \`${WATCHED.slice(0, -1).join("`, `")}\` or \`${WATCHED.at(-1)}\`, the percentage by which it may become worse before the night fails`,
    ),
  reference: reference.describe(
    "what `maxSlowdown` refers to: the hash or tag of a commit, or a file of figures that ends in `.json`, relative to the suite's file; a night with limits needs one",
  ),
});
export type Suite = z.infer<typeof Suite>;
/** A suite as an object, with the fields of a suite file. */
export type SuiteInput = z.input<typeof Suite>;

/** One plan of a suite, without its seed. */
export interface Cell {
  /** Unique in the suite: the matrix and what is special about the cell. */
  readonly id: string;
  readonly matrix: string;
  readonly plan: PlanInput;
  /** Set if its plan has the steady load and the probes of a measuring run. */
  readonly isMeasuring?: true;
  /** A range, which may be a million long. Only a shard's has a step. */
  readonly seeds: { readonly first: number; readonly length: number; readonly step?: number };
  /** Set if another shard has the cell's first trial, whose run is stored, or if that run is not wanted. */
  readonly isContinued?: true;
  readonly reruns: number;
  readonly known: readonly string[];
  readonly hunt?: true;
  readonly explore?: true;
  readonly untilBudget?: true;
  /** Each trial runs the plan, which keeps its own seed, as often as this rate of failures needs. */
  readonly scenario?: Partial<Pick<Scenario, "rate" | "varyTimings" | "anomalies">>;
  /** The reason why this machine cannot run it, if there is one. */
  readonly impossible?: string;
}

/** Throws UsageError that begins with `source`. */
export function parseSuite(value: unknown, source: string): Suite {
  for (const part of [value, Object(value).matrices].flat())
    if (typeof Object(part).reference === "number")
      throw new UsageError(
        `${source}: reference: YAML has read the hash as a number; put the hash in quotes`,
      );
  const suite = parse(Suite, value, source);
  requireFewCells(
    suite.matrices.map(({ base, vary, scenarios }) => ({
      shared: [suite.base, base],
      vary: isObject(scenarios) ? { ...vary, scenarios: Object.values(scenarios) } : vary,
    })),
    source,
    "tests",
  );
  const names = suite.matrices.map((matrix) => matrix.name);
  const twice = names.find((each, index) => names.indexOf(each) !== index);
  if (twice !== undefined) throw new UsageError(`${source}: two matrices are called ${twice}`);
  for (const matrix of suite.matrices) {
    // The id of a cell is the name of its matrix, a colon, and what is special about the cell.
    const hasSeveral = matrix.scenarios !== undefined || Object.keys(matrix.vary).length > 0;
    const alike = hasSeveral && names.find((each) => each.startsWith(`${matrix.name}: `));
    if (alike)
      throw new UsageError(
        `${source}: the matrix "${alike}" is named like a test of the matrix "${matrix.name}"; rename one of the two`,
      );
    const [one, other] = (["hunt", "explore", "scenarios"] as const).filter((field) => matrix[field]);
    if (other !== undefined)
      throw new UsageError(`${source}: ${matrix.name} has both ${one} and ${other}; give each a matrix`);
  }
  return suite;
}

/**
 * The cells of a suite, matrix by matrix. `require` throws UsageError for a plan that cannot be run here, and
 * gets the paths that its matrix varies. Throws UsageError that names the cell if its plan is invalid, or cannot be run
 * although it is required.
 */
export function cellsOf(
  suite: Suite,
  require: (plan: PlanInput, varied: readonly string[]) => void,
  complete: Complete = (plan) => plan,
): readonly Cell[] {
  return suite.matrices.flatMap((matrix) =>
    choicesIn(matrix, suite.name).map(({ special, chosen, scenario }): Cell => {
      const id = special === "" ? matrix.name : `${matrix.name}: ${special}`;
      const source = `${suite.name}, ${id}`;
      const base = scenario ? scenarioSettings(scenario, suite.base, source, complete) : suite.base;
      const plan = planOf([base, matrix.base, chosen], source, complete);
      if ([suite.base, matrix.base, chosen].some((layer) => "seed" in layer))
        throw new UsageError(`${source}: seed: a suite sets it; use "first" and "seeds"`);
      parsePlan(plan, source);
      const seeds = { first: matrix.first, length: matrix.seeds };
      const cell = {
        id,
        matrix: matrix.name,
        plan,
        seeds,
        reruns: matrix.reruns,
        known: matrix.known,
        ...(matrix.untilBudget && { untilBudget: matrix.untilBudget }),
        ...(scenario && {
          scenario: { rate: scenario.rate, varyTimings: scenario.varyTimings, anomalies: scenario.anomalies },
        }),
      };
      if (scenario?.right.none)
        return { ...cell, impossible: `it has no right form: ${scenario.right.none}` };
      try {
        require(plan, variedIn(matrix, chosen));
      } catch (error) {
        if (!(error instanceof UsageError)) throw error;
        if (matrix.required) throw new UsageError(`${source}: ${error.message}`);
        return { ...cell, impossible: error.message };
      }
      const whole = complete(plan);
      // The system's default workload and faults would be all that a hunt draws.
      if (matrix.explore) return { ...cell, explore: true, plan: { ...plan, place: whole.place } };
      return matrix.hunt
        ? { ...cell, hunt: true, plan: { ...plan, place: whole.place } }
        : { ...cell, plan: whole };
    }),
  );
}

/** The paths of the `chosen` settings for which the matrix has other values too. */
function variedIn({ vary }: Matrix, chosen: Settings): string[] {
  const all = Object.entries(vary).map(([path, values]) =>
    values.map((value) => byPath([{ [path]: value }])),
  );
  const differs = (path: string): boolean =>
    all.some((choices) => new Set(choices.map((choice) => JSON.stringify(choice[path]))).size > 1);
  return Object.keys(byPath([chosen])).filter(differs);
}

/** What is special about each cell of a matrix: its scenario, and the values of what varies. */
export function choicesIn(matrix: Matrix, suite: string) {
  const scenarios =
    matrix.scenarios === undefined ? [undefined] : scenariosOf(matrix, `${suite}, ${matrix.name}`);
  return scenarios.flatMap((scenario) =>
    combinations(eachOnce(matrix.vary)).map(({ name, settings: chosen }) => ({
      special: [scenario?.name, name].filter(Boolean).join(" "),
      chosen,
      scenario,
    })),
  );
}

/**
 * The part of `cells` that a shard runs. Trials are dealt out diagonally, so that shards get equal shares of cells and
 * of seeds.
 */
export function shardOf(cells: readonly Cell[], { index, count }: Shard): readonly Cell[] {
  return cells.flatMap((cell, position) => {
    const skipped = (((index - 1 - position) % count) + count) % count;
    const length = Math.ceil((cell.seeds.length - skipped) / count);
    const seeds = { first: cell.seeds.first + skipped, length, step: count };
    return length > 0 ? { ...cell, seeds, ...(skipped > 0 && { isContinued: true as const }) } : [];
  });
}

/** The run of a cell's first trial is stored even if it passes, so that each cell has a report. */
export function isFirstTrial({ seeds, isContinued }: Cell, seed: number): boolean {
  return seed === seeds.first && !isContinued;
}

export function isSimulated({ plan }: Cell): boolean {
  return (plan.place ?? Plan.shape.place.parse(undefined)) === "simulated";
}

/** A value that is listed twice would make two cells of one name, whose trials could not be distinguished. */
export function eachOnce(vary: Matrix["vary"]): Matrix["vary"] {
  const once = <T>(values: readonly T[]): T[] => [
    ...new Map(values.map((value) => [JSON.stringify(value), value])).values(),
  ];
  return Object.fromEntries(Object.entries(vary).map(([path, values]) => [path, once(values)]));
}

/** The plans as they are written, since completing a plan would pass it to its system's code. */
export function plansOf(suite: Suite): readonly PlanInput[] {
  return cellsOf(suite, () => {}).map(({ plan }) => plan);
}

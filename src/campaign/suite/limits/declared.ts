/** The limits and the references that a suite declares, and which of them are refused before the first run. */
import { dirname, isAbsolute, join, resolve } from "node:path";
import { slashed } from "../../../../cluster/files.ts";
import { unlessThrown } from "../../../../core/attempt.ts";
import { playedFaults } from "../../../../core/script/play.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { ATTACHED } from "../../../attached/backend.ts";
import { Repository } from "../../../checkout/repository.ts";
import { type ComparedMetric, WATCHED, type Watched, watchedMetric } from "../../../metrics/table.ts";
import type { Registry } from "../../../registry.ts";
import { quote } from "../../../run/repeat-line.ts";
import { resolve as resolvePlan } from "../../../run/resolve.ts";
import { whyUnseen } from "../../../run/unseen-metrics.ts";
import { isMeasured } from "../readings.ts";
import type { SuiteSession } from "../session.ts";
import type { Cell, Suite } from "../suite.ts";
import { readFigures } from "./stored-figures.ts";

/** A hash of this length stays unambiguous while the repository grows. */
const HASH_LENGTH = 12;

interface Limit {
  readonly metric: ComparedMetric & { readonly name: Watched };
  readonly percent: number;
}

/** The limits of the suite that this test may be able to measure. */
export function limitsOn(cell: Cell, { maxSlowdown = {} }: Pick<Suite, "maxSlowdown">): readonly Limit[] {
  const { faults, swarm } = cell.plan;
  const hasFaults = faults?.length !== 0 || Boolean(swarm || playedFaults(cell.plan)?.length);
  return WATCHED.flatMap((name) => {
    const [metric, percent] = [{ ...watchedMetric(name), name }, maxSlowdown[name]];
    const isPossible = isMeasured(cell) && metric.obstacle?.({ hasFaults }) === undefined;
    return percent !== undefined && isPossible ? { metric, percent } : [];
  });
}

/** Throws UsageError if the suite has a limit that none of its `cells` can ever measure. */
export function requireMeasurable(suite: Suite, cells: readonly Cell[]): void {
  const measurable = new Set(cells.flatMap((cell) => limitsOn(cell, suite)).map(({ metric }) => metric.name));
  const name = WATCHED.find((each) => suite.maxSlowdown?.[each] !== undefined && !measurable.has(each));
  if (name === undefined) return;
  const remedy = cells.some(isMeasured)
    ? "because no test with fixed settings injects a fault; give such a test faults"
    : "because matrices with hunt, explore or scenarios are not measured; add a matrix without these fields";
  throw new UsageError(
    `${suite.name}: maxSlowdown.${name}: no test can measure the ${watchedMetric(name).noun}, ${remedy}, or remove the limit`,
  );
}

/** Throws UsageError if a limit applies only to tests on an attached cluster, which cannot measure its metric. */
export function requireSeen(suite: Suite, cells: readonly Cell[], project: Registry): void {
  for (const name of WATCHED) {
    const limited = cells.filter((cell) => limitsOn(cell, suite).some(({ metric }) => metric.name === name));
    if (limited.some(({ plan, impossible }) => plan.place !== ATTACHED || impossible !== undefined)) continue;
    const reasons = limited.map(({ plan }) => whyUnseen(name, resolvePlan(plan, project), project));
    if (reasons.length > 0 && reasons.every(Boolean))
      throw new UsageError(`${suite.name}: maxSlowdown.${name}: ${reasons[0]}, or remove the limit`);
  }
}

/** The reference that the suite names for a test. `file` is its path, if it is a file of figures. */
export function namedReference(cell: Cell, suite: Suite, origin = ".") {
  const own = suite.matrices.find(({ name }) => name === cell.matrix)?.reference;
  const value = own ?? suite.reference;
  if (value === undefined) return undefined;
  const path = isAbsolute(value) ? value : slashed(join(dirname(origin), value));
  return { value, matrix: own && cell.matrix, file: value.endsWith(".json") ? path : undefined };
}

/** For a night that starts now. `origin` is the suite's file. Throws UsageError. */
export function requireLimits(
  suite: Suite,
  cells: readonly Cell[],
  origin: string | undefined,
  { checkouts, saveReference, notify, project }: SuiteSession,
): void {
  const { name } = suite;
  requireMeasurable(suite, cells);
  requireSeen(suite, cells, project);
  const limited = cells.filter((cell) => limitsOn(cell, suite).length > 0);
  const checked = new Set<string>();
  const repository =
    checkouts && limited.length > 0 ? unlessThrown(() => Repository.around(".", "the suite")) : undefined;
  for (const cell of limited) {
    const { value, file } = namedReference(cell, suite, origin) ?? {};
    if (value === undefined && saveReference === undefined)
      throw new UsageError(
        `${name}: maxSlowdown needs a reference, which says what the limits refer to; ${adviceFor(cell, origin, repository)}`,
      );
    if (value === undefined || checked.has(value)) continue;
    checked.add(value);
    if (file === undefined && repository && mayMove(value, repository))
      throw new UsageError(
        `${name}: reference: ${value} may name another commit tomorrow, so slowdowns would never add up; write a tag, or the hash that git rev-parse prints`,
      );
    if (file !== undefined && (saveReference === undefined || resolve(saveReference) !== resolve(file)))
      readFigures(file);
  }
  const idle = [
    ...(suite.reference !== undefined && !checked.has(suite.reference) ? ["the suite's reference"] : []),
    ...suite.matrices
      .filter((each) => each.reference !== undefined && limited.every(({ matrix }) => matrix !== each.name))
      .map((each) => `the reference of ${each.name}`),
  ];
  for (const field of idle)
    notify({
      kind: "warning",
      message: `${field} has no effect, because no limit of maxSlowdown refers to it`,
    });
}

/** The quotes keep YAML from reading a hash as a number. */
export function lineFor(hash: string): string {
  return `reference: "${hash.slice(0, HASH_LENGTH)}"`;
}

function adviceFor({ plan }: Cell, origin: string | undefined, repository: Repository | undefined): string {
  const hash = plan.place === ATTACHED ? undefined : repository?.commitOf("HEAD");
  const file = quote(slashed(join(dirname(origin ?? "."), "reference.json")));
  return hash === undefined
    ? `run the suite once with --save-reference ${file}, and add this line to the suite: reference: reference.json`
    : `to refer to the current commit, add this line to the suite: ${lineFor(hash)}`;
}

/** Whether the revision is no hash and no tag, so that it may name another commit tomorrow. */
function mayMove(revision: string, repository: Repository): boolean {
  const hash = repository.commitOf(revision);
  return hash !== undefined && !hash.startsWith(revision.toLowerCase()) && !repository.isTag(revision);
}

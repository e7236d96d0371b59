/** A test keeps its series of figures when its settings are written in another way, such as with a default spelt out. */

import { unlessThrown } from "../../../../core/attempt.ts";
import { groupBy } from "../../../../core/history/group.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { resolve, withDefaults } from "../../../run/resolve.ts";
import type { Session } from "../../../run/session.ts";
import { SuiteDirectory } from "../directory.ts";
import type { Night } from "../memory/past.ts";
import { digestOfSettings, isMeasured } from "../readings.ts";
import { cellsOf, NIGHTS, plansOf, type Suite } from "../suite.ts";
import type { SuiteSummary } from "../summary.ts";

/** Gives each cell the digest of the newest `earlier` cell whose settings come to the same plan with today's defaults. */
export function withEarlierDigests(
  summary: SuiteSummary,
  suite: Suite,
  earlier: readonly Night[],
  { gate, project }: Session,
): SuiteSummary {
  // A swarm draws what its settings leave open, so a default that is spelt out changes its runs.
  const whole = (plan: PlanInput): PlanInput =>
    (!plan.swarm && unlessThrown(() => resolve({ ...plan, seed: 0 }, project))) || plan;
  // A stored suite is data, so the system's code gets only the values that it gets tonight anyway.
  const allowed = gate.allowing(
    plansOf(suite).flatMap((plan) => [plan, whole(plan)].flatMap(Object.entries)),
  );
  const ifAllowed = (plan: PlanInput, complete: typeof whole): PlanInput =>
    unlessThrown(() => {
      allowed.require([plan], suite.name);
      return complete(plan);
    }) ?? plan;
  const measuredIn = (its: Suite, { cells }: SuiteSummary) => {
    const tests = new Map(cells.map(({ id, tested }) => [id, tested]));
    const complete = (plan: PlanInput): PlanInput => ifAllowed(plan, (each) => withDefaults(each, project));
    return cellsOf(its, () => {}, complete)
      .filter(isMeasured)
      .flatMap(({ id, plan }) => {
        const tested = tests.get(id);
        if (tested === undefined) return [];
        return {
          id,
          digest: tested.digest,
          key: digestOfSettings(ifAllowed(plan, whole), tested.system, tested.place),
        };
      });
  };
  const own = measuredIn(suite, summary);
  const digests = new Map<string, string>();
  for (const { directory, outcome } of earlier.filter((night) => night.outcome.trend).slice(0, NIGHTS)) {
    if (digests.size === own.length) break;
    // What cannot be read here keeps the night from passing, in unreadable.ts.
    const cells = unlessThrown(() => measuredIn(SuiteDirectory.open(directory.path).suite, outcome)) ?? [];
    const byKey = groupBy(cells, ({ key }) => key);
    for (const { id, key } of own) {
      const alike = byKey.get(key);
      if (alike && !digests.has(id))
        digests.set(id, (alike.find((each) => each.id === id) ?? alike[0]).digest);
    }
  }
  const cells = summary.cells.map((cell) => {
    const digest = digests.get(cell.id);
    return cell.tested && digest ? { ...cell, tested: { ...cell.tested, digest } } : cell;
  });
  return { ...summary, cells };
}

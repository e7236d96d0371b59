/** What the failing trials of a suite have shown, in the form that the review of findings takes. */

import { join } from "node:path";
import { groupBy } from "../../../../core/history/group.ts";
import { parse } from "../../../../core/plan.ts";
import { Sightings } from "../../../findings/sightings.ts";
import { isNamed, signatureOf } from "../../../findings/violation.ts";
import type { Session } from "../../session.ts";
import { failuresIn, type Trial } from "../trial.ts";
import type { Written } from "./own-test.ts";

/** A sighting has the positions of its trials in `failing`. `path` is the night's directory. */
export function sightingsIn(
  failing: readonly Trial[],
  cells: readonly Written[],
  path: string,
  { gate }: Session,
): Sightings {
  const sightings = new Sightings();
  for (const [id, own] of groupBy([...failing.entries()], ([, { cell }]) => cell)) {
    const { plan: fixed, given } = cells.find((cell) => cell.id === id) as Written;
    const drawn = gate.allowing(Object.entries(fixed)).schema(path);
    for (const [i, trial] of own) {
      const { seed, run, repeat = "", seen = [] } = trial;
      for (const each of seen) {
        const own = each.plan ?? trial.plan;
        const plan = own ? { ...parse(drawn, own, path), place: fixed.place } : { ...fixed, seed };
        // A rerun on a real cluster is named only by a failure that the trial's own run lacks.
        const later = failuresIn(trial).find(
          (its) => its.run && each.violations.some((one) => isNamed(one, signatureOf(its))),
        );
        const directory = each === seen[0] ? run : later?.run;
        const stored =
          directory === undefined ? undefined : { directory, report: join(directory, "report.html"), repeat };
        sightings.add(i, plan.workload ?? "", plan, { ...each, given, stored });
      }
    }
  }
  return sightings;
}

/** A single run that fails adds its bug to the set that every night tests, as a search does. */
import type { PlanInput } from "../../core/plan.ts";
import { playOf } from "../../core/script/play.ts";
import { bestEffort } from "../run/best-effort.ts";
import type { ShrunkRun } from "../run/shrunk-run.ts";
import type { StoredRun } from "../run/stored-run.ts";
import { WHOLE } from "../settings/shard.ts";
import type { TrackedFinding } from "./finding.ts";
import { reviewFindings, scopeOf } from "./review.ts";
import type { ReviewSession } from "./session.ts";
import { locationOf, Sightings, seenIn } from "./sightings.ts";

/**
 * `given` is what the user has set. A script or a schedule is left out: the user already has it as a test, and may have
 * chosen faults or expected results that the system was never meant to meet. Resolves to the findings that the run shows.
 */
export async function recordFailure(
  run: StoredRun,
  shrunk: ShrunkRun | undefined,
  given: PlanInput,
  started: string,
  session: ReviewSession,
): Promise<readonly TrackedFinding[]> {
  const [{ plan }, seen, play] = [run, seenIn(run), playOf(run.plan)];
  if (seen === undefined || play.kind !== "load" || play.schedule) return [];
  const sightings = new Sightings();
  sightings.add(0, plan.workload, plan, { ...seen, stored: locationOf(run), shrunk });
  const origin = { started, shard: WHOLE };
  const review = await bestEffort("the finding", async () =>
    reviewFindings(
      sightings.all,
      { ...scopeOf(plan.system, plan.place, given, origin), skipsProof: true },
      {
        ...session,
        shrinkBudget: 0,
      },
    ),
  );
  return review?.findings ?? [];
}

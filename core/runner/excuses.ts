/** What the backend has seen may show that a violation in the history is not the system's fault. */
import type { Verdict } from "../checker.ts";
import type { History } from "../history/history.ts";
import type { Observed } from "../place.ts";
import { hindranceOf, withHindrance } from "../result/hindered.ts";
import { withoutLostEndpoints } from "./attached/lost-endpoints.ts";
import { withLostHost } from "./lost-host.ts";
import type { OngoingRun } from "./ongoing-run.ts";
import { without, withoutExited, withoutStarved } from "./starvation.ts";

export type Circumstances = Pick<Observed, "trace" | "nodeEnds" | "hindrance" | "handicap">;

/** Applies the excuses of the final verdict to the verdicts of a prefix. */
export function withoutExcused(
  verdicts: readonly Verdict[],
  history: History,
  circumstances: Circumstances,
): readonly Verdict[] {
  const { trace } = circumstances;
  const reached = withoutLostEndpoints(verdicts, history, trace);
  const timely = withoutExited(withoutStarved(reached, history, trace), { trace, result: circumstances });
  const hindrance = hindranceOf(circumstances, timely, history);
  return withLostHost(withHindrance(timely, hindrance, circumstances.handicap, history), trace);
}

/** The workload's checkers know only the writes of the history, so they cannot check a store to which others have written. */
export async function withoutOutsideWrites(
  verdicts: readonly Verdict[],
  { test, booted }: OngoingRun,
): Promise<readonly Verdict[]> {
  const names = test.workload.checkers.map(({ name }) => name);
  const doubted = verdicts.filter(
    ({ checker, validity }) => validity === "invalid" && names.includes(checker),
  );
  const reason = doubted.length > 0 ? await test.outsideWrite?.(booted) : undefined;
  if (reason === undefined) return verdicts;
  const anomalies = doubted.flatMap((each) => each.anomalies);
  return without(
    verdicts,
    (anomaly) => anomalies.includes(anomaly),
    () => reason,
  );
}

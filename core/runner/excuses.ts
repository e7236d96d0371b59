/** What the backend has seen may show that a violation in the history is not the system's fault. */
import type { Verdict } from "../checker.ts";
import type { History } from "../history/history.ts";
import type { Observed } from "../place.ts";
import { hindranceOf, withHindrance } from "../result/hindered.ts";
import { withoutLostEndpoints } from "./attached/lost-endpoints.ts";
import { withLostHost } from "./lost-host.ts";
import { withoutExited, withoutStarved } from "./starvation.ts";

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

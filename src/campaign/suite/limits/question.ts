/** A night's limit, `--against` and `compare` of two nights all ask this question, so they agree about the same runs. */
import type { Arm, Question } from "../../../decide/question.ts";

/** One test on the earlier code, `a`, and on the code that is checked, `b`. */
interface Sides<Side extends Arm> extends Readonly<Record<"a" | "b", Side>> {
  /** The interval in the test's plan, in seconds. */
  readonly probeInterval: number | undefined;
}

/** Is B at most `margin` percent worse than A? */
export function questionOf<Side extends Arm>(
  metric: string,
  margin: number,
  { a, b, probeInterval }: Sides<Side>,
) {
  return { metric, arm: b, against: a, margin, probeInterval } satisfies Question<Side>;
}

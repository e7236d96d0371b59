/** One figure of two sides as a row of a comparison. Runs, nights and studies all get their rows here. */
import { counted } from "../../reports/html/format.ts";
import { type Estimate, estimate } from "../decide/estimate.ts";
import { type Answer, type Arm, answer, type Question } from "../decide/question.ts";
import { FEWEST_SEEDS } from "../decide/test.ts";
import { metricOf } from "../metrics/table.ts";
import { nounOf } from "../metrics/words.ts";
import { type Difference, LETTERS, movementOf, type Sides } from "./comparison.ts";

/** Is B, the `arm`, at most `margin` percent worse than A? */
export interface SlowdownQuestion<Side extends Arm = Arm> extends Question<Side> {
  readonly against: Side;
  readonly margin: number;
}

export type Shown = Pick<Difference, "a" | "b" | "bounds">;
type Figure = Omit<Estimate, "runs">;

/** In percent. A figure that looks so much worse cannot be called "not worse" while its question is open. */
const FAR_WORSE = 50;

interface Terms {
  /** How many questions the comparison asks. */
  readonly among: number;
  /** What a sentence calls the figure, and the sides. */
  readonly subject?: string;
  readonly sides?: Sides;
  /** By default, the estimates of both arms. */
  readonly shown?: Shown;
  /** Set if B passes only if the question has held. */
  readonly isRequired?: boolean;
  /** In percent: how much worse B may look, and still pass with an open question. */
  readonly tolerance?: number;
  /** What the seeds are, if they are the parts of one run. */
  readonly evidence?: string;
}

export function shownOf(a: Figure | undefined, b: Figure | undefined): Shown {
  const intervalOf = (figure: Figure | undefined) =>
    figure ? { value: figure.value, low: figure.low, high: figure.high } : "";
  const bounds = { ...(a?.isUnfinished && { a: {} }), ...(b?.isUnfinished && { b: {} }) };
  return { a: intervalOf(a), b: intervalOf(b), ...((bounds.a || bounds.b) && { bounds }) };
}

/** B is better if A fails the same question. */
export function rowOf(question: SlowdownQuestion, terms: Terms): Omit<Difference, "name"> {
  const { metric, arm, against } = question;
  const { among, shown = shownOf(estimate(metric, against.runs), estimate(metric, arm.runs)) } = terms;
  const given = answer(question, among);
  const row = { ...shown, seeds: given.seeds };
  if (given.decision === "broken") return { ...row, standing: "worse" };
  if (answer({ ...question, arm: against, against: arm }, among).decision === "broken")
    return { ...row, standing: "better" };
  if (given.decision === "held") return { ...row, standing: "same" };
  const doubt = doubtOf(question, given, shown, terms);
  return { ...row, standing: "same", isOpen: true, ...(doubt && { doubt }) };
}

/** Why an open question keeps B from passing, if it does. */
function doubtOf(
  { metric, against, margin }: SlowdownQuestion,
  { doubt, seeds }: Answer,
  shown: Shown,
  terms: Terms,
): string | undefined {
  const { subject = `the ${nounOf(metric)}`, sides = LETTERS, isRequired, tolerance = FAR_WORSE } = terms;
  const { a, b } = shown;
  if (typeof a !== "object" || typeof b !== "object") {
    // A figure that only a few runs of A have may be missing in B by chance.
    const hasVanished = (estimate(metric, against.runs)?.runs ?? 0) >= FEWEST_SEEDS;
    return isRequired || hasVanished
      ? `no run of ${b === "" ? sides.b : sides.a} has measured ${subject}`
      : undefined;
  }
  const { better, unit, compared } = metricOf(metric);
  const [low, high] = better === "less" ? [a.value, b.value] : [b.value, a.value];
  const looksWorse = high > low * (1 + tolerance / 100) && high - low >= (compared?.least ?? 0);
  if (!looksWorse && !isRequired) return undefined;
  const { evidence = counted(seeds, "seed") } = terms;
  if (doubt === "unfinished") return `${subject} may be worse in ${sides.b}, but it is unfinished`;
  return looksWorse
    ? `${subject} ${movementOf(shown, unit)}, but ${evidence} cannot prove that ${sides.b} is worse`
    : `${evidence} cannot show whether ${subject} is over ${margin}% worse in ${sides.b}`;
}

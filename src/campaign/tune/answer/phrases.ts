/** The form of an answer, and the phrases that several kinds of answer share. */
import { LEVEL } from "../../../metrics/statistics/paired.ts";
import type { Comparison } from "../../../metrics/statistics/ratio.ts";
import { mentionOf } from "../labels.ts";
import type { Rated } from "../rating/rated.ts";
import type { Study } from "../study.ts";
import { budgetText, figure, MOST_ADVISED_SEEDS, measure, RESERVE, subjectOf } from "../words.ts";

/** The first screen has all of an answer but its details. */
export interface Answer {
  /** It has no full stop. */
  readonly headline: string;
  /** The configurations that the headline singles out, with the best one first. */
  readonly chosen?: readonly Rated[];
  /** Sentences that complete the headline. */
  readonly notes?: readonly string[];
  /** Sentences that could change the reader's decision. */
  readonly caveats?: readonly string[];
  /** Sentences that say by how much the configurations differ, and how surely. */
  readonly details?: readonly string[];
}

export interface Context {
  readonly study: Study;
  /** The configurations in the network that the answer is about. */
  readonly all: readonly Rated[];
  /** The configurations in every network. */
  readonly rated: readonly Rated[];
  /** The time that one more run of every configuration takes, if that is known. */
  readonly secondsPerSeed: number | undefined;
  readonly isOutOfTime: boolean;
}

/** "1.3 s, against 4.1 s with 30". */
export function versus(study: Study, metric: string, own: Rated, other?: Rated): string {
  const against = other ? `, against ${measure(metric, other)} with ${mentionOf(study, other, own)}` : "";
  return `${measure(metric, own)}${against}`;
}

/** "the mean outage is 1.3 s, against 4.1 s with 30". */
export function contrast(study: Study, metric: string, own: Rated, other?: Rated): string {
  return `the ${subjectOf(metric)} is ${versus(study, metric, own, other)}`;
}

/** Configurations are not called equivalent if their shares of failed requests differ by more than this. */
const NOTABLE_FAILURES = 0.05;

/** A clause such as "15% of the requests failed or timed out with timeout=0.5, against 0% with 5", if the shares differ notably. */
export function unequalFailures(study: Study, some: readonly Rated[]): string | undefined {
  const lost = ({ load }: Rated): number => load?.lost ?? 0;
  const sorted = some.toSorted((a, b) => lost(a) - lost(b));
  const [least, most] = [sorted[0], sorted.at(-1)];
  if (!least || !most || lost(most) - lost(least) <= NOTABLE_FAILURES) return undefined;
  return `${figure(100 * lost(most))}% of the requests failed or timed out with ${mentionOf(study, most)}, against ${figure(100 * lost(least))}% with ${mentionOf(study, least, most)}`;
}

/** A ratio below this, in either direction, is called a small difference. */
const SMALL_RATIO = 1.5;

type Undecided = Omit<Comparison, "verdict">;

/** Whether a decision would take so many runs that the interval of the ratio is the more useful answer. */
export function isOutOfReach({ seedsNeeded = 0, ratio, confidence }: Undecided): boolean {
  return (
    seedsNeeded > MOST_ADVISED_SEEDS && confidence >= 1 - LEVEL && ratio.low > 0 && ratio.high < Infinity
  );
}

/** The sentences that say how large a difference can be. */
export function knownRatio(
  study: Study,
  metric: string,
  { ratio }: Undecided,
  own: Rated,
  other: Rated,
): string {
  const size =
    Math.max(ratio.high, 1 / ratio.low) < SMALL_RATIO ? "small" : "small beside the variation between runs";
  return `Any difference is ${size}: with ${mentionOf(study, own)}, the ${subjectOf(metric)} is ${figure(ratio.low)} to ${figure(ratio.high)} times that with ${mentionOf(study, other, own)}. A decision on the ${subjectOf(metric)} would take over ${MOST_ADVISED_SEEDS} runs each.`;
}

/** A sentence with a leading space, or nothing if no number of `seeds` would decide. A study that ran out of time first needs the budget that it names. */
export function effortToDecide({ secondsPerSeed, isOutOfTime }: Context, seeds = Infinity): string {
  if (!Number.isFinite(seeds) || isOutOfTime) return "";
  if (seeds > MOST_ADVISED_SEEDS)
    return ` Beside the variation between runs, the difference is too small to tell: a decision would take over ${MOST_ADVISED_SEEDS} runs each.`;
  if (secondsPerSeed === undefined) return ` About ${seeds} runs each would decide: add --trials ${seeds}.`;
  const minutes = Math.max(1, Math.ceil((seeds * secondsPerSeed) / 60));
  // Even a short study names its budget, since the user may have given it less.
  const flags = `add --trials ${seeds} --budget ${budgetText(RESERVE * 60 * minutes)}`;
  return minutes > 1
    ? ` A decision would take about ${minutes} minutes: ${flags}.`
    : ` About ${seeds} runs each would decide: ${flags}.`;
}

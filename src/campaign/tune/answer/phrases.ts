/** The form of an answer, and the phrases that several kinds of answer share. */
import { LOOKS } from "../../../decide/race.ts";
import { SEEDS_FOR_RARE_EVENTS } from "../../../decide/test.ts";
import { mentionOf } from "../labels.ts";
import type { Rated } from "../rated.ts";
import type { Study } from "../study.ts";
import { budgetText, figure, measure, RESERVE, subjectOf } from "../words.ts";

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

/** A sentence with a leading space that says how to go beyond so many `seeds`. A study that ran out of time names its own budget. */
export function effortToDecide({ secondsPerSeed, isOutOfTime }: Context, seeds: number): string {
  const next = LOOKS.find((look) => look > seeds && look >= SEEDS_FOR_RARE_EVENTS);
  if (next === undefined || isOutOfTime) return "";
  // Even a short study names its budget, since the user may have given it less.
  const budget =
    secondsPerSeed === undefined
      ? ""
      : ` --budget ${budgetText(RESERVE * Math.max(60, next * secondsPerSeed))}`;
  return ` More runs may decide: add --trials ${next}${budget}.`;
}

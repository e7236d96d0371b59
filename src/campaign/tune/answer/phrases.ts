/** The form of an answer, and the phrases that several kinds of answer share. */
import { mentionOf } from "../labels.ts";
import type { Rated } from "../rating.ts";
import type { Study } from "../study.ts";
import { budgetText, measure, subjectOf } from "../words.ts";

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

/** A sentence with a leading space, or nothing if no number of `seeds` would decide. */
export function effortToDecide(seeds = Infinity, secondsPerSeed?: number): string {
  if (seeds === Infinity) return "";
  const minutes = Math.ceil((seeds * (secondsPerSeed ?? 0)) / 60);
  return minutes > 1
    ? ` A decision would take about ${minutes} minutes: add --trials ${seeds} --budget ${budgetText(75 * minutes)}.`
    : ` About ${seeds} runs each would decide: add --trials ${seeds}.`;
}

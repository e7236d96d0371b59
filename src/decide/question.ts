/**
 * Turns a limit or a comparison into the pairs of the one test.
 *
 * | Question | `b` | `a` |
 * |---|---|---|
 * | a limit on a mean | the run's value | the limit |
 * | a limit on a p99 | the run's share of times above the limit | 1% |
 * | a slowdown of at most 25% | the run's value | 1.25 times the other arm's value |
 * | the same for a percentile | the share above 1.25 times the other arm's percentile | that arm's share above its percentile |
 *
 * Where more is better, the two sides change places.
 */
import { sumOf } from "../../core/statistics.ts";
import type { Metric } from "../metrics/metric.ts";
import { metricOf } from "../metrics/table.ts";
import { hasLowerBound, histogramsOf, type Observed, observedIn } from "./estimate.ts";
import {
  countIn,
  type Histogram,
  type Measurement,
  pooledPercentile,
  rankIn,
  shareAbove,
} from "./measurement.ts";
import { type Decision, decide, FEWEST_SEEDS, type Pair, roomFor } from "./test.ts";

/** One side of a question: a configuration, or a test on one commit. */
export interface Arm {
  /** One for each seed that has run, also if that run has no figures. */
  readonly runs: readonly Measurement[];
  /** Set if it cannot get further seeds, as a stored result cannot. */
  readonly isRecorded?: boolean | undefined;
}

/** Does the `arm` keep a limit, or is it at most `margin` percent worse than another arm? */
export interface Question<Side extends Arm = Arm> {
  readonly metric: string;
  readonly arm: Side;
  readonly against: Side | number;
  readonly margin?: number | undefined;
  /** The seconds between two probes, if that is not the default. A smaller difference of outages is no slowdown. */
  readonly probeInterval?: number | undefined;
  /** Set if two arms are compared in a maximum by their worst runs, and not by the mean of their runs. */
  readonly comparesMaxima?: boolean | undefined;
}

/**
 * Why a question is open. More seeds help with `few seeds`, `few requests` and `too close`. An arm has `no data` if none of
 * its runs has the metric. An `unfinished` figure can break a limit, but cannot keep one.
 */
type Doubt = "few seeds" | "few requests" | "too close" | "no data" | "unfinished";

export interface Answer {
  readonly decision: Decision;
  /** How many seeds the answer rests on. */
  readonly seeds: number;
  readonly doubt?: Doubt;
  /** Set if the arm's value was 0 in every run, so that a pass says "none seen". */
  readonly isNoneSeen?: true;
}

/** The default of a plan's `probeInterval`. */
const PROBE_INTERVAL = 0.1;
/** If none of so many requests is slow, fewer than 1% of all are, by Wilson's interval at 95%. */
const REQUESTS_FOR_P99 = 381;

/** `among` is the number of questions that the command asks, and `looks` says how often it may ask this one. */
export function answer(question: Question, among = 1, looks = 1): Answer {
  const metric = metricOf(question.metric);
  const { against } = question;
  const all = observedIn(question.arm.runs, metric);
  const others = typeof against === "number" ? undefined : observedIn(against.runs, metric);
  if (all.length === 0 || others?.length === 0) return { decision: "open", seeds: 0, doubt: "no data" };
  const [own, other] = others ? bySeed(all, others) : [all, undefined];
  const seeds = own.length;
  const open = (doubt: Doubt): Answer => ({ decision: "open", seeds, doubt });
  const histograms = histogramsOf([...own, ...(other ?? [])]);
  const pairs = other
    ? pairsOfArms(metric, own, other, question, histograms !== undefined)
    : pairsOfLimit(metric, own, against as number, histograms);
  if (pairs === undefined) return open("unfinished");
  // No value is negative, so a mean of at most 0 is a maximum of at most 0.
  const isMaximum = metric.isMaximum || (against === 0 && !histograms);
  const decision =
    isMaximum && !other
      ? decideMaximum(pairs)
      : isMaximum && question.comparesMaxima
        ? decideMaxima(pairs, among)
        : decide(pairs, among, looks);
  const isUnfinished = (runs: readonly Observed[] = []): boolean =>
    hasLowerBound(metric, runs, histograms !== undefined);
  // The true value of an unfinished figure is higher, which is worse unless more is better.
  const [worse, better] = metric.better === "less" ? [own, other] : [other, own];
  if (decision === "broken") return isUnfinished(better) ? open("unfinished") : { decision, seeds };
  if (isUnfinished(worse) && sumOf(pairs.map(({ a, b }) => b - a)) <= 0) return open("unfinished");
  if (decision === "open") return open(seeds < FEWEST_SEEDS ? "few seeds" : "too close");
  if (
    histograms &&
    rankIn(metric) === 0.99 &&
    sumOf(histograms.slice(0, seeds).map(countIn)) < REQUESTS_FOR_P99
  )
    return open("few requests");
  return { decision, seeds, ...(own.every(({ value }) => value === 0) && { isNoneSeen: true }) };
}

/** Runs of one seed are paired, and the others in their order: the test also holds for independent runs, with less power. */
function bySeed(own: readonly Observed[], others: readonly Observed[]): [Observed[], Observed[]] {
  const [seeds, twins] = [
    new Set(own.map(({ seed }) => seed)),
    new Map(others.map((run) => [run.seed, run])),
  ];
  const spare = others.filter(({ seed }) => !seeds.has(seed)).values();
  const pairs = own.flatMap((run) => {
    const twin = twins.get(run.seed) ?? spare.next().value;
    return twin ? { run, twin } : [];
  });
  return [pairs.map(({ run }) => run), pairs.map(({ twin }) => twin)];
}

function pairsOfLimit(
  metric: Metric,
  own: readonly Observed[],
  limit: number,
  histograms: readonly Histogram[] | undefined,
): Pair[] {
  if (histograms)
    return histograms.map((each) => ({ b: shareAbove(each, limit), a: 1 - (rankIn(metric) as number) }));
  return own.map(({ value }) => (metric.better === "less" ? { b: value, a: limit } : { b: limit, a: value }));
}

/** Undefined if the other arm's percentile lies among the requests that were never served. */
function pairsOfArms(
  metric: Metric,
  own: readonly Observed[],
  other: readonly Observed[],
  { margin = 0, probeInterval = PROBE_INTERVAL }: Question,
  hasHistograms: boolean,
): Pair[] | undefined {
  const [factor, least] = [1 + margin / 100, metric.awaits ? probeInterval : (metric.compared?.least ?? 0)];
  const [bs, as] = metric.better === "less" ? [own, other] : [other, own];
  const twinOf = (i: number): Observed => as[i] as Observed;
  if (hasHistograms) {
    const percentile = pooledPercentile(histogramsOf(as) ?? [], rankIn(metric) as number);
    if (percentile === Infinity) return undefined;
    return bs.map(({ histogram }, i) => ({
      b: shareAbove(histogram as Histogram, Math.max(factor * percentile, percentile + least)),
      a: shareAbove(twinOf(i).histogram as Histogram, percentile),
    }));
  }
  const isSmall = (factor - 1) * sumOf(as.map(({ value }) => value)) < least * as.length;
  return bs.map(({ value }, i) => ({
    b: value,
    a: isSmall ? twinOf(i).value + least : factor * twinOf(i).value,
  }));
}

/** One run breaks a limit on a maximum. */
function decideMaximum(pairs: readonly Pair[]): Decision {
  if (pairs.some(({ a, b }) => b > a)) return "broken";
  const room = roomFor(pairs.length);
  return pairs.length >= FEWEST_SEEDS && pairs.every(({ a, b }) => room * b <= a) ? "held" : "open";
}

/** The other arm's worst run sets the limit. That run may have been lucky, so only a significant share of runs breaks it. */
function decideMaxima(pairs: readonly Pair[], among: number): Decision {
  const limit = Math.max(...pairs.map(({ a }) => a));
  if (decideMaximum(pairs.map(({ b }) => ({ a: limit, b }))) === "held") return "held";
  const beyond = pairs.map(({ b }) => ({ a: 0, b: Number(b > limit) }));
  return decide(beyond, among) === "broken" ? "broken" : "open";
}

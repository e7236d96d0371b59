/** How a run's clients fared, as figures with bounds that hold although operations close in time fare alike. */

import { groupBy } from "../../core/history/group.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { RequestRecord } from "../../core/result/requests.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { rankOf } from "../../core/statistics/rank.ts";
import { type Interval, meanOf, median, resampled, sumOf } from "../../core/statistics.ts";
import { nanosOf } from "../../core/timeline/gaps.ts";
import { latencyOf, timedAmong } from "../../core/timeline/load-requests.ts";
import { MeasuredRun } from "../metrics/measured-run.ts";
import { isMuchHigher } from "../metrics/metric.ts";
import { failoversIn, outagesOfFaults, secondsOf } from "../metrics/outages.ts";
import { unservedAmong } from "../metrics/served.ts";
import { fewestRequests } from "../metrics/statistics/percentile.ts";
import { COMPARED, type ComparedMetric } from "../metrics/table.ts";
import { movement } from "../metrics/words.ts";
import { boundsIn, reachesTimeout, timedOutIn } from "./bounds.ts";
import type { Difference } from "./comparison.ts";

/**
 * Stretches that the load is cut into. A fault slows all operations of its time, so they are no independent
 * measurements; stretches nearly are (Künsch, Annals of Statistics 17, 1989).
 */
const STRETCHES = 20;
/** Latencies kept, evenly by rank: more change no quantile that is shown. */
const KEPT = 20_000;
/** A comparison of runs has this key of released JSON in place of the operations without success. */
export const SUCCEEDED = "operations that succeeded, %";
/** Fewer faults than these say nothing about how much their effects vary. */
const FEWEST_BLOCKS = 5;

interface Load {
  /** By stretch, without the requests that lost a race. */
  readonly unserved: readonly number[];
  readonly asked: readonly number[];
  /** The fastest first, in milliseconds, and the stretch of each. An unserved request has the timeout. */
  readonly latencies: readonly { readonly ms: number; readonly stretch: number }[];
}

type Stretches = readonly number[];
const all: Stretches = Array.from({ length: STRETCHES }, (_, i) => i);

/** One figure of one run. Its `blocks` are nearly independent: the stretches of the load, or the effects of faults. */
export interface Observed {
  readonly blocks: readonly number[];
  /** The run's own figure, if the blocks are only a sample of its requests. */
  readonly value?: number;
  /** Set for a percentile that the run has too few requests to bound. */
  readonly lacksRequests?: boolean;
  /** Set if the blocks give only a lower bound: by how much the true figure may be higher. */
  readonly gap?: number;
  figureOf(blocks: readonly number[]): number;
}

export function compareLoad(a: FinishedRun, b: FinishedRun): readonly Difference[] {
  if (a.result?.onlyObserves || b.result?.onlyObserves) return [];
  const [before, after] = [observedIn(a), observedIn(b)];
  return COMPARED.flatMap((figure) => {
    const [x, y] = [before(figure), after(figure)];
    if (x.blocks.length + y.blocks.length === 0) return [];
    const row = compareObserved(figure, x, y);
    const hasTimedOut = (side: "a" | "b"): boolean => {
      const [latency, { plan }] = [row[side], side === "a" ? a : b];
      return typeof latency === "object" && reachesTimeout(latency.value, plan.timeout);
    };
    if (figure.percentile) return { ...row, ...timedOutIn((side) => Number(hasTimedOut(side))) };
    if (figure.name !== "unserved") return row;
    return {
      ...row,
      name: SUCCEEDED,
      a: restOf(row.a),
      b: restOf(row.b),
    };
  });
}

export function compareObserved(figure: ComparedMetric, a: Observed, b: Observed): Difference {
  const { key: name, noun, unit, least, margin } = figure;
  const random = seededRandom(0);
  const isFew = ({ blocks, lacksRequests = false }: Observed): boolean =>
    lacksRequests || blocks.length < FEWEST_BLOCKS;
  const alone = (side: Observed): Interval | "" => {
    if (side.blocks.length === 0) return "";
    const value = side.value ?? side.figureOf(side.blocks);
    if (isFew(side)) return { value, low: 0, high: Infinity };
    return { ...resampled([side.blocks], ([blocks = []]) => side.figureOf(blocks), random), value };
  };
  const [x, y] = [alone(a), alone(b)];
  const mostOf = (side: "a" | "b"): number | undefined => {
    const [least, { gap }] = side === "a" ? [x, a] : [y, b];
    return gap === undefined || least === "" ? undefined : least.value + gap;
  };
  const reaching = (least: Interval | "", { gap = 0 }: Observed): Interval | "" =>
    least && { ...least, high: least.high + gap };
  const row = { name, a: reaching(x, a), b: reaching(y, b), ...boundsIn(mostOf) };
  if (x === "" || y === "") return { ...row, standing: "other" };
  // A smaller difference does not fail a build, even if it is significant.
  const factor = unit === "%" ? 1 : 1 + margin.simulated / 100;
  const isHigher = (own: Observed, other: Observed): boolean =>
    resampled(
      [own.blocks, other.blocks],
      ([one = [], two = []]) => own.figureOf(one) - factor * other.figureOf(two),
      random,
    ).low >
    least + factor * (other.gap ?? 0);
  const hasRisen = y.value > x.value;
  if (!isFew(a) && !isFew(b) && (hasRisen ? isHigher(b, a) : isHigher(a, b)))
    return { ...row, standing: hasRisen ? "worse" : "better" };
  if (row.bounds) {
    const most = mostOf("b") ?? y.value;
    const isAlike = x.value === y.value && a.gap === b.gap;
    const doubt = `the ${noun} may be higher in B, but it is unfinished`;
    return { ...row, standing: "same", ...(!isAlike && isMuchHigher(figure, x.value, most) && { doubt }) };
  }
  const doubt = `the ${noun} ${movement(x.value, y.value, unit)}, but two runs cannot prove that B is worse`;
  return { ...row, standing: "same", ...(isMuchHigher(figure, x.value, y.value) && { doubt }) };
}

/** A metric without blocks of its own is a single value, which proves no difference. */
function observedIn({ result, ...run }: FinishedRun): (metric: ComparedMetric) => Observed {
  if (result === undefined) return () => ({ blocks: [], figureOf: median });
  const measured = new MeasuredRun({ ...run, result });
  const { figures } = measured.figures(COMPARED.map(({ name }) => name));
  const load = loadOf(measured);
  const inBlocks: { readonly [metric: string]: Observed } = {
    failover: { blocks: failoversIn(measured).map(secondsOf), figureOf: median },
    outage: { blocks: outagesOfFaults(measured).map(secondsOf), figureOf: (lengths) => meanOf(lengths) ?? 0 },
    unserved: { blocks: all, figureOf: (stretches) => unservedIn(load, stretches) },
  };
  return ({ name, percentile }) => {
    const figure = figures[name];
    if (figure === undefined) return { blocks: [], figureOf: median };
    const { value, isUnfinished } = figure;
    if (percentile)
      return {
        blocks: all,
        value,
        lacksRequests: load.latencies.length < fewestRequests(percentile),
        figureOf: (stretches) => latencyIn(load, stretches, percentile),
      };
    return {
      ...(inBlocks[name] ?? { blocks: [value], figureOf: median }),
      value,
      ...(isUnfinished && { gap: Infinity }),
    };
  };
}

/** What a share leaves of 100%. */
function restOf(share: Difference["a"]): Difference["a"] {
  if (typeof share !== "object") return share;
  return { value: 100 - share.value, low: 100 - share.high, high: 100 - share.low };
}

function loadOf({ requests, from, until, run }: MeasuredRun): Load {
  const stretchOf = ({ due }: RequestRecord): number =>
    Math.floor((STRETCHES * (nanosOf(due) - from)) / (until - from));
  const counts = (some: readonly RequestRecord[]): number[] => {
    const byStretch = groupBy(some, stretchOf);
    return all.map((stretch) => byStretch.get(stretch)?.length ?? 0);
  };
  const sorted = timedAmong(requests).sort((a, b) => latencyOf(a) - latencyOf(b) || 0);
  const step = Math.max(1, sorted.length / KEPT);
  const latencies = Array.from({ length: Math.min(KEPT, sorted.length) }, (_, i) => {
    const request = sorted[Math.floor(i * step)] as RequestRecord;
    const ms = request.outcome === "served" ? latencyOf(request) : 1_000 * run.plan.timeout;
    return { ms, stretch: stretchOf(request) };
  });
  const asked = counts(requests.filter(({ outcome }) => outcome !== "conflicted"));
  return { unserved: counts(unservedAmong(requests)), asked, latencies };
}

function unservedIn({ unserved, asked }: Load, stretches: Stretches): number {
  const total = (counts: readonly number[]): number => sumOf(stretches.map((each) => counts[each] as number));
  return (100 * total(unserved)) / total(asked);
}

function latencyIn({ latencies }: Load, stretches: Stretches, share: number): number {
  const weights = all.map(() => 0);
  for (const stretch of stretches) (weights[stretch] as number)++;
  const total = latencies.reduce((sum, { stretch }) => sum + (weights[stretch] as number), 0);
  const rank = rankOf(share, total);
  let seen = 0;
  for (const { ms, stretch } of latencies) {
    seen += weights[stretch] as number;
    if (seen > rank) return ms;
  }
  return Number.NaN;
}

/** How a run's clients fared, as figures with bounds that hold although operations close in time fare alike. */

import type { Nanos } from "../../core/history/op.ts";
import { endOfLoad, type FinishedRun } from "../../core/result/finished-run.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { rankOf } from "../../core/statistics/rank.ts";
import { type Interval, meanOf, median, resampled, sumOf } from "../../core/statistics.ts";
import { deadConnectionsIn } from "../../core/timeline/dead-connections.ts";
import { handshakesIn, ranked, timesOf } from "../../core/timeline/latency.ts";
import { hasResult, isAcceptedWait, isRequest, timedAmong } from "../../core/timeline/requests.ts";
import { timelineOf } from "../../core/timeline/timeline.ts";
import { Measured } from "../metrics/measured.ts";
import { outagesOfFaults } from "../metrics/measurements.ts";
import { isMuchHigher } from "../metrics/metric.ts";
import { provenLength } from "../metrics/rough-outages.ts";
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
  readonly succeeded: readonly number[];
  readonly asked: readonly number[];
  /** The fastest first, in milliseconds, and the stretch of each. */
  readonly latencies: readonly { readonly ms: number; readonly stretch: number }[];
}

type Stretches = readonly number[];
const all: Stretches = Array.from({ length: STRETCHES }, (_, i) => i);

/** One figure of one run. Its `blocks` are nearly independent: the stretches of the load, or the effects of faults. */
export interface Observed {
  readonly blocks: readonly number[];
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
      ...withoutDeadConnections(row, figure, a, b),
      name: SUCCEEDED,
      a: restOf(row.a),
      b: restOf(row.b),
    };
  });
}

/** Idle clients that find their connections dead have failed, but that makes neither system worse. */
function withoutDeadConnections(
  row: Difference,
  figure: ComparedMetric,
  a: FinishedRun,
  b: FinishedRun,
): Difference {
  const deadIn = ({ history }: FinishedRun): ReadonlyMap<number, unknown> => {
    const { tracks, faults } = timelineOf(history);
    return deadConnectionsIn(tracks, history, faults);
  };
  const [ofA, ofB] = [deadIn(a), deadIn(b)];
  if (ofA.size + ofB.size === 0) return row;
  const { standing } = compareObserved(figure, unservedIn(loadOf(a, ofA)), unservedIn(loadOf(b, ofB)));
  if (standing === row.standing) return row;
  const doubt = `the share of operations that succeeded depends on idle clients that found their connections dead after a power loss (${ofA.size} in A, ${ofB.size} in B)`;
  return { ...row, standing: "same", doubt };
}

function unservedIn(load: Load): Observed {
  return { blocks: all, figureOf: (stretches) => 100 - availability(load, stretches) };
}

export function compareObserved(figure: ComparedMetric, a: Observed, b: Observed): Difference {
  const { key: name, noun, unit, least, margin } = figure;
  const random = seededRandom(0);
  const isFew = ({ blocks, lacksRequests = false }: Observed): boolean =>
    lacksRequests || blocks.length < FEWEST_BLOCKS;
  const alone = (side: Observed): Interval | "" => {
    if (!isFew(side)) return resampled([side.blocks], ([blocks = []]) => side.figureOf(blocks), random);
    return side.blocks.length === 0 ? "" : { value: side.figureOf(side.blocks), low: 0, high: Infinity };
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
    const doubt = `the ${noun} may be higher in B, but the requests gave only bounds for it`;
    return { ...row, standing: "same", ...(!isAlike && isMuchHigher(figure, x.value, most) && { doubt }) };
  }
  const doubt = `the ${noun} ${movement(x.value, y.value, unit)}, but two runs cannot prove that B is worse`;
  return { ...row, standing: "same", ...(isMuchHigher(figure, x.value, y.value) && { doubt }) };
}

/** A metric without blocks of its own is a single value, which proves no difference. */
function observedIn(run: FinishedRun): (metric: ComparedMetric) => Observed {
  const load = loadOf(run);
  const measured = run.result && new Measured({ ...run, result: run.result });
  const inBlocks: { readonly [metric: string]: Observed } = {
    failover: {
      blocks: measured?.finishedFailovers.map(provenLength) ?? [],
      figureOf: (lengths) => median(lengths) / SECOND,
    },
    outage: {
      blocks: measured ? outagesOfFaults(measured).map(provenLength) : [],
      figureOf: (lengths) => (meanOf(lengths) ?? 0) / SECOND,
    },
  };
  return ({ name, percentile }) => {
    if (percentile)
      return {
        blocks: all,
        lacksRequests: load.latencies.length < fewestRequests(percentile),
        figureOf: (stretches) => latencyIn(load, stretches, percentile),
      };
    if (name === "unserved") return unservedIn(load);
    const sample = measured?.samples([name])[name];
    return {
      ...(inBlocks[name] ?? { blocks: sample ? [sample.value] : [], figureOf: median }),
      ...(sample?.isLowerBound && { gap: (sample.most ?? Infinity) - sample.value }),
    };
  };
}

/** What a share leaves of 100%. */
function restOf(share: Difference["a"]): Difference["a"] {
  if (typeof share !== "object") return share;
  return { value: 100 - share.value, low: 100 - share.high, high: 100 - share.low };
}

/** Of the time in which clients worked and faults were injected; what comes after is the same in all runs. */
function loadOf(run: FinishedRun, leftOut?: ReadonlyMap<number, unknown>): Load {
  const { history } = run;
  const end = endOfLoad(run) ?? (history.events.at(-1)?.time ?? 0) + 1;
  const stretchAt = (time: Nanos): number => Math.floor((STRETCHES * time) / end);
  const operations = history.client.filter(
    ({ invokeTime, invokeIndex }) => invokeTime < end && !leftOut?.has(invokeIndex),
  );
  const [succeeded, asked] = [all.map(() => 0), all.map(() => 0)];
  for (const request of operations.filter((each) => isRequest(each) || isAcceptedWait(each))) {
    (asked[stretchAt(request.invokeTime)] as number)++;
    if (hasResult(request) || isAcceptedWait(request)) (succeeded[stretchAt(request.invokeTime)] as number)++;
  }
  const handshakes = handshakesIn(operations, history.nemesis[0]?.time ?? Infinity);
  const timed = timedAmong(operations).filter((each) => !handshakes.has(each));
  const sorted = sumOf(succeeded) > 0 ? ranked(timesOf(timed)) : [];
  const step = Math.max(1, sorted.length / KEPT);
  const latencies = Array.from({ length: Math.min(KEPT, sorted.length) }, (_, i) => {
    const { latency, sent } = sorted[Math.floor(i * step)] as (typeof sorted)[number];
    return { ms: latency / MILLISECOND, stretch: stretchAt(sent) };
  });
  return { succeeded, asked, latencies };
}

function availability({ succeeded, asked }: Load, stretches: Stretches): number {
  const total = (counts: readonly number[]): number => sumOf(stretches.map((each) => counts[each] as number));
  return (100 * total(succeeded)) / total(asked);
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

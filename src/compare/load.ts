/** How a run's clients fared, as figures with bounds that hold although operations close in time fare alike. */

import { endOfLoad, type FinishedRun } from "../../core/result/finished-run.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { type Interval, median, resampled } from "../../core/statistics.ts";
import { failoversIn, meanOf } from "../campaign/suite/figures.ts";
import { Measured } from "../metrics/table.ts";
import { FIGURES, type Figure, isMuchHigher, movement, SUCCEEDED } from "../metrics/words.ts";
import type { Difference } from "./comparison.ts";
import { reachesTimeout, timedOutIn } from "./timeouts.ts";

/**
 * Stretches that the load is cut into. A fault slows all operations of its time, so they are no independent
 * measurements; stretches nearly are (Künsch, Annals of Statistics 17, 1989).
 */
const STRETCHES = 20;
/** Latencies kept, evenly by rank: more change no quantile that is shown. */
const KEPT = 20_000;
/** A smaller difference does not fail a build, even if it is significant. */
const RATIO = 1.1;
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
  figureOf(blocks: readonly number[]): number;
}

export function compareLoad(a: FinishedRun, b: FinishedRun): readonly Difference[] {
  const [before, after] = [observedIn(a), observedIn(b)];
  return FIGURES.flatMap((figure) => {
    const [x, y] = [before[figure.metric], after[figure.metric]];
    if (x.blocks.length + y.blocks.length === 0) return [];
    const row = compareObserved(figure, x, y);
    const hasTimedOut = (side: "a" | "b"): boolean => {
      const [latency, { plan }] = [row[side], side === "a" ? a : b];
      return typeof latency === "object" && reachesTimeout(latency.value, plan.timeout);
    };
    if (figure.unit === "ms") return { ...row, ...timedOutIn((side) => Number(hasTimedOut(side))) };
    return figure.metric === "unserved"
      ? { ...row, name: SUCCEEDED, a: restOf(row.a), b: restOf(row.b) }
      : row;
  });
}

export function compareObserved(figure: Figure, a: Observed, b: Observed): Difference {
  const { name, noun, unit, least } = figure;
  const random = seededRandom(0);
  const isFew = ({ blocks }: Observed): boolean => blocks.length < FEWEST_BLOCKS;
  const alone = (side: Observed): Interval | "" => {
    if (!isFew(side)) return resampled([side.blocks], ([blocks = []]) => side.figureOf(blocks), random);
    return side.blocks.length === 0 ? "" : { value: side.figureOf(side.blocks), low: 0, high: Infinity };
  };
  const [x, y] = [alone(a), alone(b)];
  const row = { name, a: x, b: y };
  if (x === "" || y === "") return { ...row, standing: "other" };
  const factor = unit === "%" ? 1 : RATIO;
  const isHigher = (own: Observed, other: Observed): boolean =>
    resampled(
      [own.blocks, other.blocks],
      ([one = [], two = []]) => own.figureOf(one) - factor * other.figureOf(two),
      random,
    ).low > least;
  const hasRisen = y.value > x.value;
  if (!isFew(a) && !isFew(b) && (hasRisen ? isHigher(b, a) : isHigher(a, b)))
    return { ...row, standing: hasRisen ? "worse" : "better" };
  const doubt = `the ${noun} ${movement(x.value, y.value, unit)}, but two runs cannot prove that B is worse`;
  return { ...row, standing: "same", ...(isMuchHigher(figure, x.value, y.value) && { doubt }) };
}

function observedIn(run: FinishedRun): Record<Figure["metric"], Observed> {
  const load = loadOf(run);
  const measured = run.result && new Measured({ ...run, result: run.result });
  return {
    failover: {
      blocks: measured ? failoversIn(measured) : [],
      figureOf: (lengths) => median(lengths) / SECOND,
    },
    outage: {
      blocks: measured?.faults.map((fault) => measured.timeline.outageOf(fault).length) ?? [],
      figureOf: (lengths) => (meanOf(lengths) ?? 0) / SECOND,
    },
    unserved: { blocks: all, figureOf: (stretches) => 100 - availability(load, stretches) },
    latency: { blocks: all, figureOf: (stretches) => quantile(load, stretches, 0.5) },
    "latency-p99": { blocks: all, figureOf: (stretches) => quantile(load, stretches, 0.99) },
  };
}

/** What a share leaves of 100%. */
function restOf(share: Difference["a"]): Difference["a"] {
  if (typeof share !== "object") return share;
  return { value: 100 - share.value, low: 100 - share.high, high: 100 - share.low };
}

/** Of the time in which clients worked and faults were injected; what comes after is the same in all runs. */
function loadOf(run: FinishedRun): Load {
  const { history } = run;
  const end = endOfLoad(run) ?? (history.events.at(-1)?.time ?? 0) + 1;
  const succeeded = all.map(() => 0);
  const asked = all.map(() => 0);
  const completed: { ms: number; stretch: number; isOk: boolean }[] = [];
  for (const { invokeTime, completeTime, type } of history.client) {
    if (invokeTime >= end) continue;
    const stretch = Math.floor((STRETCHES * invokeTime) / end);
    (asked[stretch] as number)++;
    if (type === "ok") (succeeded[stretch] as number)++;
    if (Number.isFinite(completeTime))
      completed.push({ ms: (completeTime - invokeTime) / 1e6, stretch, isOk: type === "ok" });
  }
  // As in suites, slow failures count, or else a slowdown beyond the timeout would vanish.
  const usual = median(completed.flatMap(({ ms, isOk }) => (isOk ? ms : [])));
  const latencies = completed.filter(({ ms, isOk }) => isOk || ms > usual).sort((x, y) => x.ms - y.ms);
  const step = Math.max(1, latencies.length / KEPT);
  const kept = Array.from(
    { length: Math.min(KEPT, latencies.length) },
    (_, i) => latencies[Math.floor(i * step)] as Load["latencies"][number],
  );
  return { succeeded, asked, latencies: kept };
}

function availability({ succeeded, asked }: Load, stretches: Stretches): number {
  const sum = (counts: readonly number[]): number =>
    stretches.reduce((total, stretch) => total + (counts[stretch] as number), 0);
  return (100 * sum(succeeded)) / sum(asked);
}

function quantile({ latencies }: Load, stretches: Stretches, share: number): number {
  const weights = all.map(() => 0);
  for (const stretch of stretches) (weights[stretch] as number)++;
  const total = latencies.reduce((sum, { stretch }) => sum + (weights[stretch] as number), 0);
  let seen = 0;
  for (const { ms, stretch } of latencies) {
    seen += weights[stretch] as number;
    if (seen > 0 && seen >= share * total) return ms;
  }
  return Number.NaN;
}

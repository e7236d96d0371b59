/**
 * Which operations a report shows one by one when a run has more than a file can hold: those around what matters.
 *
 * The run is cut into slices of equally many operations, and the slices nearest to the violation, to a fault that
 * began or ended, or to a change of phase are kept whole: what was concurrent is seen together.
 */

import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { Scene } from "../explain/scene.ts";
import type { Story } from "../explain/story.ts";

/** Operations that are left out, all of them invoked in [from, until). */
interface Gap {
  readonly from: Nanos;
  readonly until: Nanos;
  /** None of them completed later than this. */
  readonly ended: Nanos;
  readonly count: number;
}

export interface Selection {
  /** By invocation. */
  readonly operations: readonly Operation[];
  /** By time; they do not overlap. */
  readonly gaps: readonly Gap[];
}

const SLICES = 1_000;
/** How much further what surrounds a violation reaches than what surrounds anything else. */
const GRAVITY = 20;

/**
 * At most `most` of the clients' operations, and a few more if they are the witness. With `around`, those nearest to
 * that moment instead.
 */
export function select(
  run: Pick<FinishedRun, "history" | "result">,
  scene: Pick<Scene, "spans">,
  story: Pick<Story, "from" | "until" | "witness"> | undefined,
  most: number,
  around?: Nanos,
): Selection {
  const operations = run.history.client;
  if (operations.length <= most) return { operations, gaps: [] };
  const moments =
    around === undefined
      ? [
          ...scene.spans.flatMap(({ from, until }) => [from, until]),
          ...Object.values(run.result?.phases ?? {}),
        ]
      : [around];
  const distance = (from: Nanos, until: Nanos): number => {
    const to = (first: Nanos, last: Nanos) => Math.max(0, first - until, from - last);
    const nearest = moments.reduce((least, moment) => Math.min(least, to(moment, moment)), Number.MAX_VALUE);
    return story === undefined || around !== undefined
      ? nearest
      : Math.min(nearest, to(story.from, story.until) / GRAVITY);
  };
  const size = Math.ceil(operations.length / SLICES);
  const slices: { readonly first: number; readonly end: number; readonly distance: number }[] = [];
  const begun = (row: number): Nanos =>
    operations[row]?.invokeTime ?? (operations.at(-1) as Operation).invokeTime + 1;
  for (let first = 0; first < operations.length; first += size) {
    const end = Math.min(operations.length, first + size);
    slices.push({ first, end, distance: distance(begun(first), begun(end)) });
  }
  const kept = new Set([...slices].sort((a, b) => a.distance - b.distance).slice(0, Math.floor(most / size)));
  const proofs = new Set(story?.witness);
  const chosen: Operation[] = [];
  const gaps: Gap[] = [];
  for (const slice of slices) {
    const { first, end } = slice;
    const all = operations.slice(first, end);
    const own = kept.has(slice) ? all : all.filter((operation) => proofs.has(operation));
    for (const operation of own) chosen.push(operation);
    if (own.length === all.length) continue;
    const ended = all.reduce(
      (last, { completeTime }) => (completeTime > last && completeTime < Infinity ? completeTime : last),
      begun(end),
    );
    gaps.push({ from: begun(first), until: begun(end), ended, count: all.length - own.length });
  }
  return { operations: chosen, gaps };
}

/** The periods of a run: when its load ran, and when the nemesis left the system alone. */
import { endsSpan, faultCall, spanKey } from "../history/fault-call.ts";
import { fields } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import { AWAIT_MAJORITY } from "../history/minority.ts";
import { IDLE, type Json, type Nanos } from "../history/op.ts";
import { UNMET } from "../history/unmet.ts";

export interface Period {
  readonly from: Nanos;
  readonly until: Nanos;
}

/**
 * The load lasts until the runner begins to heal the faults. A later round lies between two recoveries. The last period
 * has no end if the run was never healed.
 */
export function loadPeriods({
  nemesis,
  columns,
}: Pick<History, "nemesis"> & Partial<Pick<History, "columns">>): Period[] {
  const periods: Period[] = [];
  const began = Math.min(
    columns?.length ? (columns.invokeTime[0] as Nanos) : 0,
    nemesis[0]?.time ?? Infinity,
  );
  let from: Nanos | undefined = began;
  for (const { f, type, time } of nemesis) {
    if (f !== "heal-core" && f !== "heal-all" && f !== AWAIT_MAJORITY) continue;
    if (from !== undefined && (periods.length === 0 || f !== AWAIT_MAJORITY))
      periods.push({ from, until: time });
    from = f === "heal-all" && type === "ok" ? time : undefined;
  }
  return periods.length > 0 ? periods : [{ from: began, until: Infinity }];
}

/** When certainly no fault was in force. A call with an unknown outcome or meaning counts until a heal succeeds. */
export function calmPeriods({ nemesis }: History): Period[] {
  const periods: Period[] = [];
  const inForce = new Set<string>();
  let from: Nanos | undefined = 0;
  let asked: Json = null;
  for (const { f, type, time, value } of nemesis) {
    if (f === IDLE || f === UNMET) continue;
    const { verb, fault } = faultCall(f);
    if (type === "invoke") asked = value;
    if (verb !== "heal" || fault === "core") {
      if (type === "fail" || (type === "ok" && fields(value).instant === true))
        inForce.delete(spanKey(fault, asked));
      else inForce.add(spanKey(fault, asked));
    } else if (type === "ok")
      for (const key of inForce) if (fault === "all" || endsSpan(fault, asked, key)) inForce.delete(key);
    if (inForce.size === 0) from ??= time;
    else if (from !== undefined) {
      periods.push({ from, until: time });
      from = undefined;
    }
  }
  return from === undefined ? periods : [...periods, { from, until: Infinity }];
}

/** The period that contains the time, among periods that are sorted and do not overlap. */
export function periodAt(periods: readonly Period[], time: Nanos): Period | undefined {
  const period = periods[partitionPoint(periods.length, (i) => (periods[i] as Period).until <= time)];
  return period !== undefined && period.from <= time ? period : undefined;
}

/** The same times, as periods that are sorted and do not overlap. */
export function union(periods: readonly Period[]): Period[] {
  const merged: { from: Nanos; until: Nanos }[] = [];
  for (const { from, until } of periods.toSorted((a, b) => a.from - b.from)) {
    const last = merged.at(-1);
    if (last !== undefined && from <= last.until) last.until = Math.max(last.until, until);
    else if (from < until) merged.push({ from, until });
  }
  return merged;
}

/** The parts of these periods that lie within `other`. */
export function overlapWith(periods: readonly Period[], other: Period): Period[] {
  return periods
    .map(({ from, until }) => ({ from: Math.max(from, other.from), until: Math.min(until, other.until) }))
    .filter(({ from, until }) => from < until);
}

/** The total length of periods that do not overlap. */
export function lengthOf(periods: readonly Period[]): Nanos {
  return periods.reduce((sum, { from, until }) => sum + until - from, 0);
}

/** The first position below `length` that `isBefore` rejects. It must accept all earlier positions, and no later one. */
export function partitionPoint(length: number, isBefore: (position: number) => boolean): number {
  let low = 0;
  let high = length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** A set of times, such as those at which requests succeeded. */
export class Moments {
  readonly #times: Float64Array;

  constructor(times: ArrayLike<Nanos>) {
    this.#times = new Float64Array(times).sort();
  }

  with(others: readonly Nanos[]): Moments {
    return others.length === 0 ? this : new Moments([...this.#times, ...others]);
  }

  get size(): number {
    return this.#times.length;
  }

  /** How many are no later than `time`. */
  rank(time: Nanos): number {
    return partitionPoint(this.#times.length, (i) => (this.#times[i] as Nanos) <= time);
  }

  /** How many are later than `from`, and no later than `until`. */
  between(from: Nanos, until: Nanos): number {
    return Math.max(0, this.rank(until) - this.rank(from));
  }

  /** The gap that contains `time`. The gaps before the first moment and after the last moment are infinite. */
  gapAt(time: Nanos): Period {
    const rank = this.rank(time);
    return { from: this.#times[rank - 1] ?? -Infinity, until: this.#times[rank] ?? Infinity };
  }
}

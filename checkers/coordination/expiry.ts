/**
 * By when a lease must have expired, at any moment of a run.
 *
 * A store can expire leases only while it is *steady*: it has one leader, and no fault hinders that leader. So a lease's
 * time counts from its last renewal, or from when the store became steady. A jump of the time of day hinders nothing, since
 * a TTL is a duration. Times are those of the tester.
 */
import { takesNodesOut } from "../../core/fault.ts";
import { coreIsolationOf, type FaultSpan, faultSpans, fields } from "../../core/history/fault-spans.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { lowerBound } from "../bisect.ts";
import { type Findings, who } from "../findings.ts";
import { type Act, firstHeardOf, seconds } from "./lease-lifetime.ts";

/** How much later than its TTL a lease may expire, unless a workload's options say otherwise. */
export const EXPIRY_SLACK: Nanos = 10_000_000_000;

const JUMPS: readonly unknown[] = ["jump-forward", "jump-back", "strobe"];

type Outcome = Act & { readonly type: "ok" | "fail" | "info" };
/** A response that names the leader's term and the store's revision. */
type Stamped = Act & { readonly output: { readonly term: number; readonly revision: number } };

export interface LeaseLife {
  readonly ttl: Nanos;
  /** The grant, and every keepalive that may have reached the store. The effect of one that is not ok is unknown. */
  readonly renewals: readonly Outcome[];
}

/** What the clients have seen of the store's health. */
interface Signs {
  /** The operations for which the store has committed a write. */
  readonly writes: readonly Act[];
  /** Without these, a change of the leader shows only in `errors`. */
  readonly stamped?: readonly Stamped[];
  readonly errors?: readonly Act[];
}

interface Span {
  readonly from: Nanos;
  readonly until: Nanos;
}

/** The greatest of the values that lie before a position. */
class Greatest {
  readonly #entries: [position: number, value: number][];

  constructor(entries: [position: number, value: number][]) {
    this.#entries = entries.sort(([a], [b]) => a - b);
    let most = -Infinity;
    for (const entry of entries) entry[1] = most = Math.max(most, entry[1]);
  }

  upTo(position: number): number {
    return this.#entries[lowerBound(this.#entries, ([at]) => at <= position) - 1]?.[1] ?? -Infinity;
  }
}

/**
 * Tells a checker of leases whether a lease was still alive more than `slack` after it should have expired. It allows for
 * the faults and the elections in the history, during which a correct store may expire nothing.
 */
export class Expiry {
  readonly #slack: Nanos;
  /** By the time at which a hindrance began, the time at which the store had got over it. */
  readonly #steady: Greatest;
  readonly #revisions: Greatest;

  constructor(
    history: Pick<History, "nemesis" | "end">,
    slack: Nanos,
    { writes, stamped = [], errors = [] }: Signs,
  ) {
    const sorted = writes.toSorted((a, b) => a.invokeTime - b.invokeTime);
    const nextWrite = (time: Nanos): Act | undefined =>
      sorted[lowerBound(sorted, (each) => each.invokeTime < time)];
    const hindrances = faultSpans(history).flatMap((span): Span[] => {
      if (isHarmless(span)) return [];
      // A leader that keeps committing writes is no victim of a fault that stops or cuts off whole nodes. Any other fault
      // may hold up the expiry alone, as a stalled thread does.
      return stamped.length > 0 && takesNodesOut(span.effect) ? gapsIn(span, nextWrite, slack / 2) : [span];
    });
    const isolation = coreIsolationOf(history as History);
    const failures = errors.map(({ invokeTime: from, completeTime: until }) => ({ from, until }));
    this.#slack = slack;
    this.#steady = new Greatest([
      ...[...hindrances, ...(isolation ? [isolation] : []), ...failures].map(
        ({ from, until }): [Nanos, Nanos] => [from, nextWrite(until)?.completeTime ?? Infinity],
      ),
      ...[...firstHeardOf(stamped).values()].map((time): [Nanos, Nanos] => [time, time]),
    ]);
    this.#revisions = new Greatest(
      stamped.map(({ completeIndex, output }) => [completeIndex, output.revision]),
    );
  }

  /** For how long the lease had been overdue when `look` found it alive. It was in time unless that is positive. */
  overdue({ ttl, renewals }: LeaseLife, look: Act): Nanos {
    // A new leader starts each lease afresh, and may add an election timeout, which is shorter than any TTL that it grants.
    let end = this.#steady.upTo(look.completeTime) + 2 * ttl;
    if (look.invokeTime <= end + this.#slack) return 0;
    let unknown = 0;
    for (const { type, invokeIndex, completeTime } of renewals) {
      if (invokeIndex > look.completeIndex || invokeIndex === look.invokeIndex) continue;
      end = Math.max(end, completeTime + ttl);
      if (type !== "ok") unknown++;
    }
    // A renewal of unknown outcome may arrive at any time, but prolongs only a lease that still lives.
    return end === -Infinity ? 0 : look.invokeTime - (end + this.#slack + unknown * (ttl + this.#slack));
  }

  /** Whether a client knew of a later revision before this read began. Such a read says nothing of the present. */
  isStale({ invokeIndex, output }: Stamped): boolean {
    return output.revision < this.#revisions.upTo(invokeIndex);
  }

  /** Reports the lease if it was overdue. `how` says what `look` did, as in "renewed it". */
  check(lease: string, life: LeaseLife, look: Act, how: string, findings: Findings): void {
    const over = this.overdue(life, look);
    const last = over > 0 && life.renewals.findLast(({ completeIndex }) => completeIndex < look.invokeIndex);
    if (!last) return;
    findings.add(
      "gone late",
      "lease: gone after its ttl",
      [last.completeIndex, look.completeIndex],
      () =>
        `Lease ${lease} has a TTL of ${seconds(life.ttl)}, and nobody had renewed it for ${seconds(look.invokeTime - last.completeTime)}. Allowing for faults and elections, it was ${seconds(over)} overdue when ${who(look)} ${how}.`,
      { lease, elapsedNs: over },
    );
  }
}

function isHarmless({ effect, needs = [], did }: FaultSpan): boolean {
  const { kind, rate } = fields(did);
  const isOfClocks = effect === "degraded" && needs.includes("clocks");
  return isOfClocks && (JUMPS.includes(kind) || (kind === "drift" && Number(rate) >= 1));
}

/** The parts of the span in which the store may have committed nothing for more than `longest`. */
function gapsIn({ from, until }: Span, nextWrite: (time: Nanos) => Act | undefined, longest: Nanos): Span[] {
  const gaps: Span[] = [];
  for (let time = from; time <= until; ) {
    const { invokeTime = Infinity, completeTime = Infinity } = nextWrite(time) ?? {};
    if (completeTime - time > longest) gaps.push({ from: time, until: invokeTime });
    time = invokeTime + 1;
  }
  return gaps;
}

/**
 * By when a lease must have expired, at any moment of a run.
 *
 * A store can expire leases only while it is *steady*: it has one leader, and no fault hinders that leader. So a lease's
 * time counts from its last renewal, or from when the store became steady. A jump of the time of day hinders nothing, since
 * a TTL is a duration. Times are those of the tester.
 */
import type { Verdict } from "../../core/checker.ts";
import { takesNodesOut } from "../../core/fault.ts";
import { coreIsolationOf, type FaultSpan, faultSpans, fields } from "../../core/history/fault-spans.ts";
import type { History } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { partsOf } from "../../core/result/excused.ts";
import { toldApart } from "../../core/runtime/distinct-times.ts";
import { loadPeriods } from "../../core/timeline/periods.ts";
import { lowerBound } from "../bisect.ts";
import { type Findings, who } from "../findings.ts";
import { withBound } from "../tried-bound.ts";
import { type Act, firstHeardOf, seconds } from "./lease-lifetime.ts";

/** How much later than its TTL a lease may expire, unless a workload's options say otherwise. */
export const EXPIRY_SLACK: Nanos = 10_000_000_000;

/**
 * The most that a new leader adds to the TTL of every lease, which is its election timeout. A server grants no TTL below
 * 1.5 election timeouts, so the granted `ttls`, in seconds, bound that timeout however it was set.
 */
export function longestExtension(ttls: Iterable<number>): Nanos {
  let shortest = Infinity;
  for (const ttl of ttls) shortest = Math.min(shortest, ttl);
  return shortest === Infinity ? 0 : Math.round((Math.max(0, shortest) * 1e9) / 1.5);
}

const GUARANTEE = "lease: gone after its ttl";
const NEW_LEADER = "a new leader had renewed them";
const HINDERED = "a fault or an error had hindered the store";
const UNKNOWN_RENEWAL = "a renewal had an unknown outcome";
type Excuse = typeof NEW_LEADER | typeof HINDERED | typeof UNKNOWN_RENEWAL;

/** The longest time under load for which a lease was alive beyond its TTL, as the `overstay` of a verdict's evidence. */
export type Overstay = {
  readonly longestNs: Nanos;
  /** True if that lease was still there when the load ended. */
  readonly isLowerBound: boolean;
};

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
  /** The operations that show every lease that lives. */
  readonly lists?: readonly Act[];
  /** True if no client has seen a lease expire, so that any overstay is only a lower bound. */
  readonly isNeverSeenGone?: boolean;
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
 * the faults and the elections in the history, during which a correct store may expire nothing. It also counts
 * the leases that needed such an excuse, and measures by how much they overstayed.
 */
export class Expiry {
  readonly #slack: Nanos;
  /** By the time at which a hindrance began, the time at which the store had got over it. */
  readonly #steady: Greatest;
  readonly #elections: Greatest;
  readonly #revisions: Greatest;
  /** A lease that is found from then on may have stayed for any time. Mostly, the last list of the load began then. */
  readonly #openFrom: Nanos;
  /** By the invocation of its grant, each lease that was gone in time, or that has needed an excuse. */
  readonly #outcomes = new Map<number | undefined, Excuse | "in time">();
  readonly #loads: readonly Span[];
  #overstay: Overstay | undefined;
  /** Whether a lease has expired at all, whether one has under load, and whether one has overstayed after the load. */
  readonly #seen = { gone: false, expiry: false, laterOverstay: false };

  constructor(
    history: Pick<History, "nemesis" | "end">,
    slack: Nanos,
    { writes, stamped = [], errors = [], lists = [], isNeverSeenGone = false }: Signs,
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
    this.#loads = loadPeriods(history);
    this.#steady = new Greatest([
      ...[...hindrances, ...(isolation ? [isolation] : []), ...failures].map(
        ({ from, until }): [Nanos, Nanos] => [from, nextWrite(until)?.completeTime ?? Infinity],
      ),
    ]);
    this.#elections = new Greatest([...firstHeardOf(stamped).values()].map((time) => [time, time]));
    const healed =
      isolation?.from ?? history.nemesis.findLast(({ f }) => f === "heal-all")?.time ?? history.end;
    const lastList = lists.findLast(({ invokeTime }) => invokeTime < healed)?.invokeTime ?? healed;
    this.#openFrom = isNeverSeenGone ? -Infinity : lastList;
    this.#revisions = new Greatest(
      stamped.map(({ completeIndex, output }) => [completeIndex, output.revision]),
    );
  }

  /** For how long the lease had been overdue when `look` found it alive. It was in time unless that is positive. */
  overdue(life: LeaseLife, look: Act): Nanos {
    const steady = Math.max(this.#steady.upTo(look.completeTime), this.#elections.upTo(look.completeTime));
    return this.#overdueSince(steady, life, look);
  }

  #overdueSince(steady: Nanos, { ttl, renewals }: LeaseLife, look: Act): Nanos {
    // A new leader starts each lease afresh, and may add an election timeout, which is shorter than any TTL that it grants.
    let end = steady + 2 * ttl;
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

  /** Notes that `look` found the lease alive. */
  foundAlive(life: LeaseLife, look: Act): void {
    // Most leases are within their TTL, which the last renewal shows at once.
    const last = life.renewals.findLast(({ invokeIndex }) => invokeIndex < look.invokeIndex);
    if (last === undefined) return;
    const overstay =
      look.invokeTime <= last.completeTime + life.ttl ? 0 : look.invokeTime - endOf(life, look);
    const afterLoad = overstay > 0 ? Math.max(0, look.invokeTime - this.#endOfLoad(last)) : 0;
    const underLoad = Math.max(0, overstay - afterLoad);
    this.#seen.laterOverstay ||= afterLoad > 0;
    if (underLoad > (this.#overstay?.longestNs ?? -Infinity))
      this.#overstay = {
        longestNs: underLoad,
        isLowerBound: underLoad > 0 && (afterLoad > 0 || look.invokeTime >= this.#openFrom),
      };
    if (overstay <= this.#slack || this.overdue(life, look) > 0) return;
    const isExcusedBy = (steady: Nanos): boolean => this.#overdueSince(steady, life, look) <= 0;
    const byLeader = isExcusedBy(this.#elections.upTo(look.completeTime)) ? NEW_LEADER : HINDERED;
    this.#outcomes.set(life.renewals[0]?.invokeIndex, isExcusedBy(-Infinity) ? UNKNOWN_RENEWAL : byLeader);
  }

  /** The end of the load that this renewal belongs to. Faultline then cuts off and restarts nodes, which prolongs leases. */
  #endOfLoad({ invokeTime }: Act): Nanos {
    return this.#loads.findLast(({ from }, i) => i === 0 || from <= invokeTime)?.until ?? Infinity;
  }

  /** Notes that `look` was the first to find a lease gone whose end no client had requested. */
  foundGone(life: LeaseLife, look: Act): void {
    const grant = life.renewals[0]?.invokeIndex;
    this.#overstay ??= { longestNs: 0, isLowerBound: false };
    this.#seen.gone = true;
    this.#seen.expiry ||= look.invokeTime < this.#endOfLoad(look);
    if (!this.#outcomes.has(grant) && look.completeTime <= endOf(life, look) + this.#slack)
      this.#outcomes.set(grant, "in time");
  }

  /** Whether `foundGone` has been called for any lease. */
  get hasFoundGone(): boolean {
    return this.#seen.gone;
  }

  /**
   * Adds the excuses and the longest overstay to a verdict. `rest` is for a checker that is known for checking expiry: it
   * names what the checker has still checked if most leases were excused.
   */
  addedTo(verdict: Verdict, rest?: string): Verdict {
    if (this.#overstay === undefined) return verdict;
    // A load that is shorter than the TTLs says nothing against an overstay that came later.
    const isUntested = this.#overstay.longestNs === 0 && this.#seen.laterOverstay && !this.#seen.expiry;
    const overstay = isUntested ? { longestNs: 0, isLowerBound: true } : this.#overstay;
    const counts = { "in time": 0, [NEW_LEADER]: 0, [HINDERED]: 0, [UNKNOWN_RENEWAL]: 0 };
    for (const outcome of this.#outcomes.values()) counts[outcome]++;
    const { "in time": checked, ...causes } = counts;
    const remedy = "Leave more time between the faults with --fault-interval.";
    const length = `${overstay.isLowerBound ? "at least " : ""}${seconds(overstay.longestNs)}`;
    const whole: Verdict = {
      ...verdict,
      ...(verdict.validity === "valid" && {
        reason: `${verdict.reason}; longest overstay of a lease: ${length}`,
      }),
      excused: [
        ...(verdict.excused ?? []),
        { guarantee: GUARANTEE, unit: "leases", checked, causes, remedy },
      ],
      evidence: { ...fields(verdict.evidence ?? null), overstay },
    };
    return isMostlyExcused(whole) && rest !== undefined ? { ...whole, guarantee: rest } : whole;
  }

  /** Whether a client knew of a later revision before this read began. Such a read says nothing of the present. */
  isStale({ invokeIndex, output }: Stamped): boolean {
    return output.revision < this.#revisions.upTo(invokeIndex);
  }

  /** Reports the lease if it was overdue. `how` says what `look` did, as in "renewed it". */
  check(lease: string, life: LeaseLife, look: Act, how: string, findings: Findings): void {
    this.foundAlive(life, look);
    const over = this.overdue(life, look);
    const last = over > 0 && life.renewals.findLast(({ completeIndex }) => completeIndex < look.invokeIndex);
    if (!last) return;
    const [idle, ttl] = toldApart(look.invokeTime - last.completeTime, life.ttl, seconds);
    findings.add(
      "gone late",
      GUARANTEE,
      [last.completeIndex, look.completeIndex],
      () =>
        `Lease ${lease} has a TTL of ${ttl}, and nobody had renewed it for ${idle}. Allowing for faults and elections, it was ${toldApart(over, 0, seconds)[0]} overdue when ${who(look)} ${how}.`,
      { lease, elapsedNs: over },
    );
  }
}

/**
 * A store whose leases never expire passes every run in which no client has seen one expire, so the verdict of such a run
 * names that. `rest` is what a checker that is known for checking expiry has still checked.
 *
 * @example
 * const reads = history.byFunction("read").filter(({ type }) => type === "ok");
 * const isSeen = reads.some(({ output }) => output === null);
 * const verdict = new Findings().verdict("sessions", reads.length, "reads");
 * withExpirySeen(verdict, isSeen, { why: "no read found a session gone", remedy: "Raise --duration." });
 */
export function withExpirySeen(
  verdict: Verdict,
  isSeen: boolean,
  { why, remedy, rest }: { readonly why: string; readonly remedy: string; readonly rest?: string },
): Verdict {
  // The excuses say the same, and give its cause.
  if (!isSeen && isMostlyExcused(verdict)) return verdict;
  const whole = withBound(verdict, isSeen, { what: "the expiry of a lease", why, remedy });
  return isSeen || rest === undefined || verdict.validity !== "valid" ? whole : { ...whole, guarantee: rest };
}

function isMostlyExcused(verdict: Verdict): boolean {
  return partsOf(verdict).omitted.some(({ what }) => what === GUARANTEE);
}

/** When the TTL ended after the last renewal that began before `look` had ended; Infinity if there is no such renewal. */
function endOf({ ttl, renewals }: LeaseLife, look: Act): Nanos {
  let last = -Infinity;
  for (const { invokeIndex, completeTime } of renewals)
    if (invokeIndex < look.completeIndex && invokeIndex !== look.invokeIndex)
      last = Math.max(last, completeTime);
  return last === -Infinity ? Infinity : last + ttl;
}

/** The longest overstay that any of the verdicts has measured. */
export function overstayIn(verdicts: readonly Verdict[]): Overstay | undefined {
  const all = verdicts.map(({ evidence }) => fields(fields(evidence ?? null).overstay ?? null));
  const measured = all.filter(({ longestNs }) => typeof longestNs === "number") as Overstay[];
  return measured.sort((a, b) => b.longestNs - a.longestNs)[0];
}

function isHarmless({ effect, needs = [], did }: FaultSpan): boolean {
  const { kind, rate } = fields(did);
  const isOfClocks = effect === "degraded" && needs.includes("clocks");
  return isOfClocks && (JUMPS.includes(kind) || (kind === "drift" && Number(rate) >= 1));
}

/** The parts of the span in which the store may have committed nothing for more than `longest`. */
function gapsIn({ from, until }: Span, nextWrite: (time: Nanos) => Act | undefined, longest: Nanos): Span[] {
  const gaps: Span[] = [];
  for (let time = from; time <= until;) {
    const { invokeTime = Infinity, completeTime = Infinity } = nextWrite(time) ?? {};
    if (completeTime - time > longest) gaps.push({ from: time, until: invokeTime });
    time = invokeTime + 1;
  }
  return gaps;
}

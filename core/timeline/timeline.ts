/**
 * The timeline of service: when each kind of operation was served, beside the faults. It is a pure function of a history.
 * Every outage, failover and recovery that is checked, printed or drawn comes from here.
 */

import { type FaultSpan, faultSpans, fields, strings } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import { SECOND } from "../runtime/runtime.ts";
import { withAbsences } from "./absences.ts";
import { mayHideOutage } from "./brief-outages.ts";
import { caughtUpAt } from "./catch-up.ts";
import { findsDeadConnection, withoutDeadConnections } from "./dead-connections.ts";
import { excusedStallsIn, type Stall } from "./excused-stalls.ts";
import { withoutHabits } from "./habits.ts";
import { promptKinds } from "./hang.ts";
import { withoutLockWaits } from "./lock-waits.ts";
import { askedWithPeers, periodsOfMajorityHit, periodsWithoutMajority, victimsOf } from "./majority.ts";
import { type Duration, isPrecise, type Outage, outagesIn, REACH } from "./outages.ts";
import { calmPeriods, loadPeriods, Moments, type Period, periodAt, union } from "./periods.ts";
import { RELAPSE, type Recovery, recoveryIn } from "./recovery.ts";
import { isPlain } from "./symptoms.ts";
import { type Track, tracksOf, workingAmong } from "./tracks.ts";

const timelines = new WeakMap<History, Timeline>();

export function timelineOf(history: History): Timeline {
  const timeline = timelines.get(history) ?? new Timeline(history);
  timelines.set(history, timeline);
  return timeline;
}

export class Timeline {
  /** When the load ran. The runner's own tests after the load have no outages. */
  readonly load: readonly Period[];
  /** When no fault was in force. */
  readonly calm: readonly Period[];
  /** The faults that were injected, with the times that the history proves. `in-force.ts` narrows those by a trace. */
  readonly faults: readonly FaultSpan[];
  readonly tracks: readonly Track[];
  /** The times in which no node served some kind of operation, by beginning. */
  readonly outages: readonly Outage[];
  /** The times that may have been outages, but in which most nodes were not asked. */
  readonly possibleOutages: readonly Outage[];
  readonly #history: History;
  #excusedStalls: readonly Stall[] | undefined;
  #withoutMajority: readonly Period[] | undefined;
  #withoutReplicas: readonly Period[] | undefined;

  constructor(history: History) {
    this.#history = history;
    this.load = history.columns.untimed ? [] : loadPeriods(history);
    this.calm = calmPeriods(history);
    this.faults = faultSpans(history).filter(({ refused }) => refused === undefined);
    const unconditional = history.nemesis.flatMap(({ f, value }) =>
      f === "heal-all" ? strings(fields(value).unconditional) : [],
    );
    const tracks = withAbsences(
      tracksOf(history, this.load, this.calm, promptKinds(unconditional)),
      history,
      this.faults,
    );
    this.tracks = withoutHabits(tracks, this.calm, unconditional).map((track) =>
      withoutLockWaits(track, history),
    );
    const all = outagesIn({
      tracks: withoutDeadConnections(this.tracks, history, this.faults),
      load: this.load,
      faults: this.faults,
      faultStarts: new Moments(this.faults.map(({ doneBy }) => doneBy)),
      nodes: nodesAsked(history, this.load[0]?.until ?? 0),
    });
    this.outages = all.filter(({ isOfAllNodes }) => isOfAllNodes);
    this.possibleOutages = all.filter(({ isOfAllNodes }) => !isOfAllNodes);
  }

  get longestOutage(): Outage | undefined {
    return longest(this.outages);
  }

  /** For each kind, the longest stall that may have been an outage or a wait on purpose. */
  get excusedStalls(): readonly Stall[] {
    this.#excusedStalls ??= excusedStallsIn(this.#history, this);
    return this.#excusedStalls;
  }

  /**
   * Another outage that may have been clearly longer than the longest one seen, with its upper bound within the load.
   * Clients that all wait for lost requests send no others, and so see only the beginning of an outage.
   */
  get rivalOutage(): { readonly from: Nanos; readonly most: Nanos } | undefined {
    const seen = this.longestOutage;
    if (seen === undefined) return undefined;
    // The load of a run without a recovery has no end of its own.
    const endOfLoad = (from: Nanos): Nanos =>
      Math.min(periodAt(this.load, from)?.until ?? from, this.#history.end);
    const bounds = this.outages
      .filter((outage) => outage !== seen)
      .map(({ from, most }) => ({ from, most: Math.min(most, endOfLoad(from) - from) }));
    const stalls = this.excusedStalls.map(({ from, length }) => ({ from, most: length }));
    const rival = [...bounds, ...stalls].toSorted((a, b) => b.most - a.most)[0];
    const { length } = seen;
    return rival && !isPrecise({ length, least: length, most: rival.most, isOpen: false })
      ? rival
      : undefined;
  }

  /**
   * The longest time from a request that failed or was late until the next success of its kind; infinite if none came. No
   * outage was longer, even if the requests were too few to prove it. Like an outage, it reaches back to a recent fault.
   */
  get longestWait(): Nanos {
    const faultStarts = new Moments(this.faults.map(({ doneBy }) => doneBy));
    let most = 0;
    for (const { served, misses, late } of workingAmong(this.tracks)) {
      const waits = [...misses, ...late].map(({ sent, ended }) => ({
        from: sent,
        until: Math.max(ended, sent + 1),
      }));
      for (const wait of union(waits)) {
        const fault = faultStarts.gapAt(wait.from).from;
        const since = wait.from - fault <= REACH ? fault : wait.from;
        for (let gap = served.gapAt(wait.from); ; gap = served.gapAt(gap.until)) {
          most = Math.max(most, gap.until - Math.max(gap.from, since));
          if (gap.until >= wait.until) break;
        }
      }
    }
    return most;
  }

  /** The parts of an outage in which the faults left no majority. A system that came back without one did not need one. */
  unavoidableParts(outage: Outage): Period[] {
    const { from, until } = outage;
    this.#withoutMajority ??= periodsWithoutMajority(this.#history, this.faults);
    return this.#withoutMajority
      .filter((part) => this.#endsIn(outage, part))
      .map((part) => ({ from: Math.max(from, part.from), until: Math.min(until, part.until) }));
  }

  /** Whether the period overlaps the outage, and the system did not come back before its end. A heal takes effect before it completes. */
  #endsIn({ from, until, outer }: Outage, part: Period): boolean {
    if (part.from >= until || part.until <= from) return false;
    const heal = this.#history.nemesis.findLast(({ type, time }) => type === "invoke" && time <= part.until);
    return (heal?.time ?? part.until) <= outer.until;
  }

  /**
   * Whether a majority was certainly able to work throughout an outage. Any fault may disable its nodes, as a full disk
   * does. A fault of a majority has not done so if the system came back under it, or served until a later fault began.
   */
  hadMajority(outage: Outage): boolean {
    if (this.unavoidable(outage) > 0) return false;
    const own = this.faults.filter(({ from, until }) => from < outage.until && until > outage.from);
    const wasServedUnder = (fault: FaultSpan): boolean =>
      !this.#endsIn(outage, fault) ||
      (fault.doneBy < outage.outer.from &&
        own.some(({ from }) => from > fault.doneBy && from <= outage.inner.from));
    const suspects = own.filter(
      (fault) => !wasServedUnder(fault) || periodsOfMajorityHit(this.#history, [fault]).length === 0,
    );
    return !periodsOfMajorityHit(this.#history, suspects).some((part) => this.#endsIn(outage, part));
  }

  /** How much of an outage's length the faults made unavoidable. The rest is the time that the system took. */
  unavoidable(outage: Outage): Nanos {
    return this.unavoidableParts(outage).reduce((sum, { from, until }) => sum + until - from, 0);
  }

  /** Whether some of that time is due to a node without peers, or to the only nodes that were asked, so that words about a majority would be wrong. */
  isOfLoneNode(outage: Outage): boolean {
    const parts = this.unavoidableParts(outage);
    if (parts.length === 0) return false;
    this.#withoutReplicas ??= periodsWithoutMajority(this.#history, this.faults, true);
    const periods = this.#withoutReplicas;
    return parts.some(({ from, until }) => (periodAt(periods, from)?.until ?? from) < until);
  }

  /** The longest outage that went on while the fault was in force. Without any, its length is 0. */
  outageOf({ from, until, doneBy }: FaultSpan): Duration {
    const next = this.faults.find((other) => other.from > doneBy)?.from ?? Infinity;
    // What shows under a later fault is put down to that fault, even if its first request was sent before.
    // A brief fault shows only after its end.
    const isOwn = (outage: Outage): boolean =>
      outage.until > from && outage.inner.from < next && outage.from < Math.max(until, doneBy + SECOND);
    const own = longest(this.outages.filter(isOwn));
    if (own !== undefined) return own;
    const back = Math.min(...this.tracks.map(({ served }) => served.gapAt(doneBy).until));
    const possible = this.possibleOutages.filter(isOwn);
    const isUnresolved =
      possible.some((each) => each.isUnresolved) ||
      mayHideOutage(doneBy, this.faults[0]?.from ?? from, this.tracks);
    return {
      length: 0,
      least: 0,
      most: Math.max(back - from, longest(possible)?.length ?? 0),
      isOpen: back >= (periodAt(this.load, from)?.until ?? 0),
      ...(isUnresolved && { isUnresolved }),
    };
  }

  /**
   * The outages in which a new leader was elected at one of these times, although a majority was there all along, and
   * which ended under load. Some of their lengths may not be known well.
   */
  failovers(elections: readonly Nanos[]): Outage[] {
    const ended = elections.flatMap(
      (time) => longest(this.outages.filter(({ outer }) => outer.from <= time && time <= outer.until)) ?? [],
    );
    const firstFault = this.faults[0]?.from ?? Infinity;
    return [...new Set(ended)].filter(
      (outage) => outage.until > firstFault && !outage.isOpen && this.hadMajority(outage),
    );
  }

  /**
   * The recovery from a fault. It is undefined if the fault outlasted the load, or if another of the faults `among` was
   * still in force at its end.
   */
  recoveryOf(fault: FaultSpan, among: readonly FaultSpan[] = this.faults): Recovery | undefined {
    const from = fault.until;
    const until = among.reduce(
      (first, other) =>
        other.index !== fault.index && other.until > from ? Math.min(first, other.from) : first,
      periodAt(this.load, from)?.until ?? from,
    );
    if (fault.isOpen || until <= from) return undefined;
    const firstFault = among[0]?.from ?? 0;
    const isDisturbed = this.faults.some(
      (other) => other.index !== fault.index && other.from < until && other.until > from,
    );
    const reliable = this.tracks.filter(({ misses, served }) => {
      const began = served.gapAt(-1).until;
      const failure = misses.find(
        ({ symptom, sent }) => isPlain(symptom) && symptom !== "held" && sent > began,
      );
      return !isDisturbed && (failure?.ended ?? Infinity) >= firstFault;
    });
    const window = { from, until };
    const isOfDeadConnection = findsDeadConnection(this.#history, window);
    return recoveryIn(window, this.tracks, this.outages, new Set(reliable), isOfDeadConnection);
  }

  /** The recovery, until the fault's victims have also caught up. That is an estimate, so no verdict rests on it. */
  fullRecoveryOf(fault: FaultSpan, among: readonly FaultSpan[] = this.faults): Recovery | undefined {
    const recovery = this.recoveryOf(fault, among);
    if (recovery === undefined || recovery.isOpen) return recovery;
    const recovered = fault.until + recovery.length;
    const next = among.find(({ from }) => from > fault.until)?.from ?? Infinity;
    const times = this.#victimsOf(fault).map((node) =>
      caughtUpAt(this.#history, node, fault.until, recovered),
    );
    const length = Math.max(recovered, ...times.filter((time) => time < next)) - fault.until;
    return { ...recovery, length, most: Math.max(length, recovery.most) };
  }

  #victimsOf(fault: FaultSpan): NodeId[] {
    const { nodes: asked } = this.#history.columns;
    return victimsOf([fault], askedWithPeers(this.#history)).filter((node) => asked.includes(node));
  }

  /** For a time after a load: the last fault, unless that load has seen the system recover from the fault for good. */
  unrecoveredAt(time: Nanos): FaultSpan | undefined {
    const fault = this.faults.filter(({ from }) => from <= time).sort((a, b) => b.until - a.until)[0];
    if (fault === undefined) return undefined;
    const back = fault.until + (this.recoveryOf(fault)?.most ?? Infinity);
    return back + RELAPSE >= (periodAt(this.load, fault.until)?.until ?? 0) ? fault : undefined;
  }
}

/** The first of the longest. */
export function longest<Item extends Duration>(all: readonly Item[]): Item | undefined {
  return all.reduce<Item | undefined>(
    (most, each) => (most && most.length >= each.length ? most : each),
    undefined,
  );
}

function nodesAsked(
  { columns: { nodes, invokeNode, invokeTime }, rows }: History,
  until: Nanos,
): Set<NodeId> {
  const asked = new Set<NodeId>();
  for (const row of rows) {
    if ((invokeTime[row] as Nanos) >= until || asked.size >= Math.max(1, nodes.length)) break;
    asked.add(nodes[invokeNode[row] as number] ?? "");
  }
  return asked;
}

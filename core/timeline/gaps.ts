/**
 * Outages and recoveries, from the probes of a run. A gap is the time between two successive successes of one kind of
 * probe, on any node. A healthy cluster has short gaps, and an outage is a long one. Every outage, failover and recovery
 * that is checked, printed or drawn comes from here.
 */
import type { FaultSpan } from "../history/fault-spans.ts";
import { groupBy } from "../history/group.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import type { ProbeRecord } from "../history/probe-records.ts";
import { SECOND } from "../runtime/runtime.ts";
import { lengthOf, overlapWith, type Period, partitionPoint, union } from "./periods.ts";

type Probes = readonly ProbeRecord[];

/** A time that probes have measured. */
export interface Wait extends Period {
  /** The kind of probe that was waited for. */
  readonly kind: string;
  /** Whether it had not ended at `until`. */
  readonly isUnfinished: boolean;
  /** For how much of it Faultline itself was more than an interval late with a probe. */
  readonly stalled: Nanos;
  /** Whether that happened within an interval of either end, so that the end may lie elsewhere. */
  readonly isBlurred: boolean;
}

export interface Recovery extends Wait {
  /** The fault whose heal began it. */
  readonly fault: FaultSpan;
  /** The node that came back last. It is undefined if the wait was for any node. */
  readonly node: NodeId | undefined;
  /** Whether it is unfinished because the next fault began. */
  readonly isInterrupted: boolean;
}

/** In the order of their ends. The last gap of a kind is unfinished if a probe was due after the last success. */
export function gapsIn(probes: Probes): Wait[] {
  const latenessOf = latenessIn(probes);
  const gaps = [...groupBy(probes, ({ kind }) => kind)].flatMap(([kind, own]) => {
    const successes = own.flatMap(({ ok, end }) => (ok ? nanosOf(end) : [])).sort((a, b) => a - b);
    const lastDue = nanosOf((own.at(-1) as ProbeRecord).due);
    return successes.flatMap((from, i): Wait[] => {
      const isUnfinished = i === successes.length - 1;
      const gap = { from, until: successes[i + 1] ?? lastDue };
      if (isUnfinished && lastDue <= from) return [];
      return [{ ...gap, kind, isUnfinished, ...latenessOf(gap) }];
    });
  });
  return gaps.sort((a, b) => a.until - b.until);
}

/**
 * For each kind, the time for which its first probes were not served, as if a write had made the system hang at once. It
 * is the time between the first probe and the last that had to wait as long, so latency and handshakes do not count.
 */
export function firstWaitsIn(probes: Probes): Wait[] {
  const [latenessOf, interval] = [latenessIn(probes), intervalOf(probes) / SECOND];
  return [...groupBy(probes, ({ kind }) => kind)].flatMap(([kind, own]) => {
    const served = own.reduce((first, { ok, end }) => (ok ? Math.min(first, end) : first), Infinity);
    const last = own.findLast(({ ok, due, end }) => ok && due <= served && end <= served + interval);
    if (last === undefined) return [];
    const wait = { from: nanosOf(own[0].due), until: nanosOf(last.due) };
    return { ...wait, kind, isUnfinished: false, ...latenessOf(wait) };
  });
}

/** The gaps that are longer than two intervals, so that every node has missed a turn. Pictures show only these. */
export function longGapsIn(probes: Probes): Wait[] {
  const interval = intervalOf(probes);
  return gapsIn(probes).filter(({ from, until }) => until - from > 2 * interval);
}

/** The first of the longest. */
export function longestOf<Item extends Period>(all: readonly Item[]): Item | undefined {
  return all.reduce<Item | undefined>(
    (most, each) => (most && most.until - most.from >= each.until - each.from ? most : each),
    undefined,
  );
}

/** The longest gap after a fault began. `until` is the start of the next fault if that cut the `gap` short. */
export interface FaultOutage extends Wait {
  readonly fault: FaultSpan;
  readonly gap: Wait;
}

/** One for each fault under which probes were sent. `faults` are in the order of their starts. */
export function outagesByFaults(gaps: readonly Wait[], faults: readonly FaultSpan[]): FaultOutage[] {
  const hasOpenGap = gaps.some(({ isUnfinished }) => isUnfinished);
  return faults.flatMap((fault) => {
    // Faults that begin at the same moment share their outage.
    const next = faults.find(({ from }) => from > fault.from)?.from ?? Infinity;
    const first = partitionPoint(gaps.length, (i) => (gaps[i] as Wait).until <= fault.from);
    const own = gaps.slice(first).filter(({ from }) => from < next);
    const longest = longestOf(own.map((gap) => ({ ...gap, until: Math.min(gap.until, next), gap })));
    if (longest === undefined) return [];
    // A shorter gap that never ended may have become the longest.
    return { ...longest, isUnfinished: hasOpenGap && next === Infinity, fault };
  });
}

/**
 * The time from each heal that left no fault in force until every node had served each kind of probe that was due after
 * that heal. If only some nodes served a kind before the first fault, as a leader may, one success suffices, and the other
 * nodes only have to respond as they did then.
 */
export function recoveriesIn(probes: Probes, faults: readonly FaultSpan[]): Recovery[] {
  const firstDueAt = (time: Nanos): number =>
    partitionPoint(probes.length, (i) => nanosOf((probes[i] as ProbeRecord).due) < time);
  const healthy = groupBy(probes.slice(0, firstDueAt(faults[0]?.from ?? 0)), ({ kind }) => kind);
  const latenessOf = latenessIn(probes);
  return faults.flatMap((fault, i) => {
    const from = fault.until;
    // Of several faults that were healed at one moment, only the last counts.
    const later = faults.filter(
      ({ until, isOpen }, j) => isOpen || until > from || (until === from && j > i),
    );
    const next = Math.min(...later.map((other) => other.from));
    const window = probes.slice(firstDueAt(from), firstDueAt(next));
    const returns = [...groupBy(window, ({ kind }) => kind)].flatMap(([kind, own]) =>
      returnsIn(own, healthy.get(kind) ?? []).map((each) => ({ ...each, kind, from })),
    );
    const last = longestOf(returns);
    if (last === undefined) return [];
    const isUnfinished = last.until > next || last.until === Infinity;
    const lastDue = nanosOf((window.at(-1) as ProbeRecord).due);
    const period = { from, until: isUnfinished ? lastDue : last.until };
    const isInterrupted = isUnfinished && next < Infinity;
    return { ...last, ...period, isUnfinished, isInterrupted, ...latenessOf(period), fault };
  });
}

/** When each node was back, and when the first node served. The probes are of one kind. */
function returnsIn(probes: Probes, healthy: Probes): { node: NodeId | undefined; until: Nanos }[] {
  const firstEnd = (some: Probes, counts: (probe: ProbeRecord) => boolean): Nanos =>
    some.reduce((first, each) => (counts(each) ? Math.min(first, nanosOf(each.end)) : first), Infinity);
  const isServed = ({ ok }: ProbeRecord): boolean => ok;
  const isAnswered = ({ ok, refused }: ProbeRecord): boolean => ok || refused === true;
  const before = groupBy(healthy, ({ node }) => node);
  const isServedByAll = [...before.values()].every((own) => own.some(isServed));
  const ofNodes = [...groupBy(probes, ({ node }) => node)]
    .filter(([node]) => isServedByAll || before.get(node)?.some(isAnswered))
    .map(([node, own]) => ({ node, until: firstEnd(own, isServedByAll ? isServed : isAnswered) }));
  return [...ofNodes, { node: undefined, until: firstEnd(probes, isServed) }];
}

/** Why the probes cannot show the outages of these faults, with the remedy; undefined if they can. */
export function whyUnprobed(probes: Probes | undefined, faults: readonly FaultSpan[]): string | undefined {
  if (probes === undefined) return "the run had no probes; run it with probeInterval";
  if (probes.length === 0) return "the workload had no probe to send; declare probes in the workload";
  const firstFault = faults[0]?.from ?? Infinity;
  const [kind] = [...groupBy(probes, (probe) => probe.kind)].flatMap(([name, own]) =>
    own.some(({ ok, end }) => ok && nanosOf(end) <= firstFault) ? [] : name,
  );
  return kind && `no probe ${kind} succeeded without a fault; check that call, or raise the timeout`;
}

/** The time between two probes of one kind at one node. */
function intervalOf([first, ...later]: Probes): Nanos {
  const second = later.find(({ kind, node }) => kind === first?.kind && node === first.node);
  return first && second ? nanosOf(second.due - first.due) : Infinity;
}

/** A stall is a time in which a probe was due, and was not sent for more than an interval. */
function latenessIn(probes: Probes): (wait: Period) => Pick<Wait, "stalled" | "isBlurred"> {
  const interval = intervalOf(probes);
  const late = probes.filter(({ due, sent }) => nanosOf(sent - due) > interval);
  const stalls = union(late.map(({ due, sent }) => ({ from: nanosOf(due), until: nanosOf(sent) })));
  return (wait) => {
    const own = overlapWith(stalls, wait);
    return {
      stalled: lengthOf(own),
      isBlurred: own.some(({ from, until }) => from < wait.from + interval || until > wait.until - interval),
    };
  };
}

export function nanosOf(seconds: number): Nanos {
  return Math.round(seconds * SECOND);
}

/** The measurements that are too long for the table of metrics, or that several of its records share. */

import { etcdChecker } from "../../checkers/etcd/checker.ts";
import type { EtcdSignature } from "../../checkers/etcd/signature.ts";
import { translated } from "../../checkers/etcd/watches.ts";
import { delaysWhen } from "../../checkers/watch/checker.ts";
import type { LagFigures } from "../../checkers/watch/lags.ts";
import type { WatchSignature } from "../../checkers/watch/signature.ts";
import { notesIn } from "../../core/cluster/client-notes.ts";
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json, Nanos, Process } from "../../core/history/op.ts";
import { TIMED_OUT } from "../../core/result/error-kinds.ts";
import { hasTimedOut } from "../../core/runner/arrivals.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { atRank } from "../../core/statistics/rank.ts";
import { median, sumOf } from "../../core/statistics.ts";
import { type Percentile, percentileOf, ranked, type Timed } from "../../core/timeline/latency.ts";
import { type Duration, isPrecise, type Outage } from "../../core/timeline/outages.ts";
import { lengthOf, type Period, periodAt } from "../../core/timeline/periods.ts";
import { probedIn, probedRecovery } from "../../core/timeline/probe-gaps.ts";
import { hasLostRace, hasResult, isRequest } from "../../core/timeline/requests.ts";
import { waitsIn } from "../../core/timeline/waits.ts";
import { limitedBy } from "./blind-spots.ts";
import { compactedAmong } from "./compacted.ts";
import type { Measured } from "./measured.ts";
import type { Sample } from "./metric.ts";
import { isPacedByWaits } from "./own-queues.ts";
import { byLatency, fallsBehind, initialLatency, type Request, timedRequests } from "./requests.ts";
import { boundsOf, isGuessed } from "./rough-outages.ts";
import { hasUnresumedCache, hasUnresumedWatch } from "./unresumed.ts";

const HOUR: Nanos = 3_600 * SECOND;
/** How long after a fault an outage, an election or a suspicion is attributed to that fault. */
export const AFTERMATH: Nanos = 20 * SECOND;
/** A system that serves this share of the offered load in time has kept up, unless its queue keeps growing. */
const KEPT_UP = 0.9;
/** In a shorter part of the load, the throughput depends on where a single request falls. */
const FEWEST_SECONDS = 0.5;
/**
 * A queue that outgrows the timeout first gives a quarter of the successes a latency in the last quarter of the timeout.
 * A dead node causes timeouts too, but leaves the successes fast. Fewer timeouts change no throughput much.
 */
const CONGESTED = { timedOut: 0.05, slowSuccesses: 0.15, slowFrom: 0.75 };
/** So much of an outage may lie after the last failed request without making the figure rough. */
const UNSEEN_SHARE = 0.05;

/** How many of these times there are per hour without faults. */
export function rateWithoutFaults(
  { faults, from, until }: Measured,
  times: readonly Nanos[] | undefined,
): Sample | undefined {
  if (times === undefined) return undefined;
  // Spans may overlap; what they cover counts once.
  const healthy: (readonly [from: Nanos, until: Nanos])[] = [];
  let since = from;
  for (const fault of [...faults, undefined]) {
    const next = fault?.from ?? until;
    if (next > since) healthy.push([since, next]);
    if (fault !== undefined) since = Math.max(since, fault.until + AFTERMATH);
  }
  const events = times.filter((time) => healthy.some(([a, b]) => time >= a && time < b));
  return perHour(events.length, sumOf(healthy.map(([a, b]) => b - a)));
}

/** The changes of the leader, except those that a client has asked for, as the workload `api` does. */
export function unaskedElections({ leaderChanges, operations }: Measured): readonly Nanos[] | undefined {
  const moves = operations.filter(({ input }) => Object(Object(input).request).kind === "move-leader");
  return leaderChanges?.filter(
    (time) => !moves.some(({ invokeTime, completeTime }) => invokeTime <= time && time <= completeTime),
  );
}

/** In seconds; undefined without any. The mean is a lower bound if most of its time is in durations that did not end. */
function meanDuration(durations: readonly Duration[]): Sample | undefined {
  if (durations.length === 0) return undefined;
  const total = sumOf(durations.map(({ length }) => length));
  const open = sumOf(durations.map(({ length, isOpen }) => (isOpen ? length : 0)));
  const isUnresolved = total === 0 && durations.some((each) => each.isUnresolved);
  return {
    value: total / durations.length / SECOND,
    ...(!durations.every(isPrecise) && { isRough: true }),
    ...((2 * open > total || isUnresolved) && { isLowerBound: true }),
  };
}

function boundsOfMean(outages: readonly Duration[], isRough = isGuessed): Pick<Sample, "bounds"> {
  return boundsOf(outages, (lengths) => sumOf(lengths) / lengths.length, isRough);
}

const UNENDED = "an outage had not ended when the load ended; end the faults earlier, or raise the duration";
const UNELECTED =
  "the clients lost the leader in some runs, and no election followed; let the fault last longer, or measure outage";
const OVERLAPPED =
  "other faults may have left no majority while the leader was lost; let the faults overlap less, or measure outage";
const UNOBSERVED = "no request succeeded or failed after a fault; lower the timeout, or raise the rate";
const UNRECOVERED =
  "a recovery had not ended when the next fault began or the load ended; leave more time after each fault";

/** Only the load of a study waits for the end of an outage or a recovery. Any other load cuts some of them off by chance. */
function isUnfinished({ options }: Measured, durations: readonly Duration[]): boolean {
  return options.duration !== undefined && durations.some(({ isOpen, length }) => isOpen && length > 0);
}

/** Why these outages of a study's run, or those of its faults, may be far longer than they were seen to be. */
export function unfinishedOutage(measured: Measured, outages: readonly Duration[]): string | undefined {
  if (isUnfinished(measured, outages)) return UNENDED;
  const isAwaited = measured.options.duration !== undefined;
  return isAwaited && measured.faults.some((fault) => isUnobserved(measured, fault)) ? UNOBSERVED : undefined;
}

/** The median, in which a failover that never ended or never began counts with the time that its outage had lasted. */
export function medianFailover(measured: Measured): Sample | undefined {
  const { finishedFailovers, unfinishedFailovers, missedFailovers, unclearFailovers } = measured;
  const failovers = finishedFailovers.map(({ length }) => length);
  const waits = [...unfinishedFailovers, ...missedFailovers].map(({ length }) => length);
  waits.push(...unclearFailovers.map(() => 0));
  if (failovers.length + waits.length === 0) return undefined;
  const [least, most] = [waits, waits.map(() => Number.MAX_SAFE_INTEGER)].map((own) =>
    median([...failovers, ...own]),
  ) as [number, number];
  const sample = {
    value: least / SECOND,
    ...boundsOf(finishedFailovers, (lengths) => median([...lengths, ...waits])),
    ...(!finishedFailovers.every(isPrecise) && { isRough: true }),
  };
  if (most === least) return sample;
  if (unclearFailovers.length > 0) return limitedBy(OVERLAPPED, sample);
  return limitedBy(unfinishedFailovers.length > 0 ? UNENDED : UNELECTED, sample);
}

/** The mean of some outages. It is rough if no client was free when one of them may have ended. */
export function meanOfOutages(
  { requests }: Measured,
  outages: readonly (Duration | Outage)[],
): Sample | undefined {
  const hasUnseenEnd = (outage: Duration | Outage): boolean =>
    "inner" in outage &&
    outage.until - outage.inner.until > UNSEEN_SHARE * outage.length &&
    requests.some(({ due, waited }) => waited > 0 && due < outage.until && due + waited > outage.inner.until);
  const mean = meanDuration(outages);
  return mean && { ...mean, ...boundsOfMean(outages), ...(outages.some(hasUnseenEnd) && { isRough: true }) };
}

/** Whether no request was served after the fault, and none was seen to fail, so that its outage is unknown. */
function isUnobserved(measured: Measured, fault: FaultSpan): boolean {
  const { length, isOpen } = measured.outageOf(fault);
  const isServed = ({ type, invokeTime }: Operation): boolean => type === "ok" && invokeTime >= fault.doneBy;
  return length === 0 && isOpen && !measured.operations.some(isServed);
}

/** Whether the requests leave open if the fault has caused an outage at all. */
export function isOutageUnknown(measured: Measured, fault: FaultSpan): boolean {
  const { length, isUnresolved } = measured.outageOf(fault);
  const mayBeHidden = isUnresolved === true || measured.blindSpotOfOutages !== "";
  return (length === 0 && mayBeHidden) || isUnobserved(measured, fault);
}

/** The mean of the outages that faults have caused. An outage that spans several faults counts once. */
export function meanOutage(measured: Measured): Sample | undefined {
  const observed = measured.faults.filter((fault) => !isUnobserved(measured, fault));
  const all = observed.map((fault) => measured.outageOf(fault));
  const interruptions = new Set(all.filter(({ length }) => length > 0));
  const mean = meanOfOutages(measured, interruptions.size > 0 ? [...interruptions] : all);
  const blindSpot = unfinishedOutage(measured, all);
  return blindSpot ? limitedBy(blindSpot, mean ?? { value: 0 }) : mean;
}

/** The outage that counts for each fault. */
export function outagesOfFaults({ timeline, faults, incidents }: Measured): readonly Duration[] {
  return faults.flatMap((fault) => {
    const outage = timeline.outageOf(fault);
    // A harmless limit beside a kill would halve the mean.
    if (outage.length === 0 && incidents.length > 0 && !incidents.includes(fault)) return [];
    // If a second kill takes the majority away, a short failover after the first must not halve the mean either.
    const joining = faults.filter(({ from }) => from > fault.from && from < fault.until);
    return joining
      .map((each) => timeline.outageOf(each))
      .reduce((longest, each) => (each.length > longest.length ? each : longest), outage);
  });
}

/** The mean over the faults, in which a harmless fault counts as 0. */
export function outagePerFault(measured: Measured): Sample | undefined {
  const { run, timeline, faults } = measured;
  // A kind of operation may never be sent again after the load. A valid run has still seen its nodes serve before it ended.
  const hasRecovered = run.result.validity === "valid" && waitsIn(run.history).length > 0;
  const end = hasRecovered ? run.history.end : Infinity;
  const outages = outagesOfFaults(measured).map((outage: Duration | Outage): Duration => {
    const since = "outer" in outage ? outage.outer.from : (faults[0]?.from ?? 0);
    const brief = outage.length === 0 && outage.isUnresolved ? timeline.longestWait : Infinity;
    return { ...outage, most: Math.min(outage.most, end - since, brief) };
  });
  if (outages.length === 0) return undefined;
  return {
    value: sumOf(outages.map(({ length }) => length)) / outages.length / SECOND,
    ...boundsOfMean(outages, (each) => isGuessed(each) || each.isUnresolved === true),
  };
}

/** The mean over the faults that were healed under load. Probes of the nodes, if the run has any, replace its clients. */
export function meanRecovery(measured: Measured): Sample | undefined {
  const { run, timeline, incidents, from, until } = measured;
  const probed = probedIn(run.trace, from);
  const recoveries = incidents.flatMap((fault) => {
    const ofClients = timeline.fullRecoveryOf(fault, incidents);
    if (ofClients === undefined || probed === undefined) return ofClients ?? [];
    const next = incidents.find((other) => other.from > fault.until)?.from ?? until;
    return probedRecovery(probed, { from: fault.until, until: next });
  });
  const mean = meanDuration(recoveries);
  if (isUnfinished(measured, recoveries)) return limitedBy(UNRECOVERED, mean);
  if (recoveries.some(({ isOpen }) => isOpen) || recoveries.every(isPrecise)) return mean;
  const most = sumOf(recoveries.map((each) => (isPrecise(each) ? each.length : each.most)));
  return mean && { ...mean, isLowerBound: true, most: most / recoveries.length / SECOND };
}

/**
 * How many events there are per hour of the load, or of these `periods`. A client may learn of an event only after the
 * heal, so each event is the time in which it may have occurred, and counts if that time overlaps a period.
 */
function rateOf(
  { from, sentUntil }: Measured,
  events: readonly Period[],
  periods?: readonly Period[],
): Sample | undefined {
  if (periods === undefined) return perHour(events.length, sentUntil - from);
  const own = events.filter((event) =>
    periods.some((each) => event.from < each.until && event.until >= each.from),
  );
  return perHour(own.length, lengthOf(periods));
}

function perHour(count: number, watched: Nanos): Sample | undefined {
  const exposure = watched / HOUR;
  return exposure > 0 ? { value: count / exposure, exposure } : undefined;
}

/** In percent. A request on a dead connection does not show whether the system would have served it. */
export function unservedShare(measured: Measured, requests: readonly Request[]): Sample | undefined {
  if (requests.length === 0) return undefined;
  const unserved = measured.unserved(requests);
  const certain = unserved.filter(({ hadDeadConnection }) => !hadDeadConnection);
  const [least, most] = [100 * (certain.length / requests.length), 100 * (unserved.length / requests.length)];
  return { value: most, ...(least < most && { bounds: { least, most } }) };
}

/** A percentile of the latency, in milliseconds. */
export function latency(
  { options }: Measured,
  requests: readonly Request[],
  share: number,
): Sample | undefined {
  const found = (options.failuresAsTimeout === undefined ? asTaken : withFailuresAsTimeout)(requests, share);
  return found && { value: found.latency / MILLISECOND, ...(found.isLowerBound && { isLowerBound: true }) };
}

/** A request that timed out while it waited for a free client counts like the slowest request. */
function asTaken(requests: readonly Request[], share: number): Percentile | undefined {
  const counted = timedRequests(requests);
  const slowest = counted.reduce((most, { latency }) => Math.max(most, latency), 0);
  const timed = ({ outcome, latency, error }: Request): Timed =>
    outcome === "unsent"
      ? { latency: slowest, isServed: false, error: TIMED_OUT }
      : { latency, isServed: outcome === "served" && error === undefined, error };
  return percentileOf(ranked(counted.map(timed)), share);
}

function withFailuresAsTimeout(requests: readonly Request[], share: number): Percentile | undefined {
  const request = atRank(byLatency(requests), share);
  return request && { latency: request.latency, isLowerBound: ["lost", "unsent"].includes(request.outcome) };
}

/**
 * An overloaded system works off its queue after the load has ended, which must not count. The first responses come one
 * latency after the load begins, so the last ones that count come as long after its end.
 */
export function throughput(
  measured: Measured,
  requests: readonly Request[],
  periods?: readonly Period[],
): Sample | undefined {
  const { run, faults, from, sentUntil, operations, options } = measured;
  const lead = run.arrivals
    ? initialLatency(measured.requests, faults[0]?.from)
    : timeToFirstSuccess(measured);
  const loads = periods ?? run.arrivals ?? [{ from, until: sentUntil }];
  const seconds = lengthOf(loads) / SECOND;
  const offered = requests.filter(({ outcome }) => outcome !== "misdirected").length;
  if (seconds <= 0 || measured.requests.length === 0) return undefined;
  if (periods && (seconds < FEWEST_SECONDS || (run.arrivals && offered === 0))) return undefined;
  const kinds = new Set(requests.map(({ f }) => f));
  const isInTime = ({ due, latency, deadline }: Request): boolean =>
    due + latency <= Math.min(deadline, run.arrivals ? Infinity : sentUntil) + lead;
  // In a part of the load, the responses count, also those to earlier requests.
  const responses = periods
    ? measured.requests.filter(
        ({ f, due, latency }) => kinds.has(f) && periodAt(periods, due + latency - lead),
      )
    : requests;
  const inTime = responses.filter((each) => each.outcome === "served" && isInTime(each)).length;
  const conflicts = responses.filter((each) => each.outcome === "conflicted" && isInTime(each)).length;
  if (
    run.arrivals !== undefined &&
    inTime > 0 &&
    inTime + conflicts >= KEPT_UP * offered &&
    !fallsBehind(measured.requests)
  )
    return { value: inTime / seconds, isLowerBound: true };
  // Clients that never pause are meant to show a capacity. At a fixed rate, the figure is what users get of that rate.
  const congestion = isCongested(measured, kinds) && {
    isCongested: true,
    ...(run.arrivals === undefined && { isLowerBound: true }),
  };
  // Without a rate, clients that mostly wait on purpose ask for far less than the system could serve.
  const pacing = run.arrivals === undefined && isPacedByWaits(operations) && { isLowerBound: true };
  if (!options.countsEveryAttempt) return { value: inTime / seconds, ...congestion, ...pacing };
  const attempts = operations
    .filter((each) => isRequest(each) && hasResult(each) && !hasLostRace(each))
    .filter(
      ({ f, invokeTime, completeTime }) =>
        kinds.has(f) &&
        loads.some(
          (load) => invokeTime >= load.from && invokeTime < load.until && completeTime <= load.until + lead,
        ),
    );
  return { value: attempts.length / seconds };
}

/** Whether one of these kinds of operation has queued until its requests timed out. */
function isCongested({ operations, options }: Measured, kinds: ReadonlySet<string>): boolean {
  const { failuresAsTimeout: timeout = Infinity } = options;
  const elapsed = ({ invokeTime, completeTime }: Operation): Nanos => completeTime - invokeTime;
  return [...groupBy(operations.filter(isRequest), ({ f }) => f)].some(([f, own]) => {
    const served = own.filter(({ type }) => type === "ok");
    const slow = served.filter((each) => elapsed(each) >= CONGESTED.slowFrom * timeout);
    const timedOut = own.filter((each) => each.type !== "ok" && hasTimedOut(elapsed(each), timeout));
    return (
      kinds.has(f) &&
      timedOut.length > CONGESTED.timedOut * own.length &&
      slow.length >= CONGESTED.slowSuccesses * served.length
    );
  });
}

/** It includes the time to connect. It is 0 if a fault came first. */
function timeToFirstSuccess({ operations, from, until, faults }: Measured): Nanos {
  const first = operations.reduce(
    (time, each) => (each.type === "ok" && isRequest(each) ? Math.min(time, each.completeTime) : time),
    until,
  );
  return first < (faults[0]?.from ?? until) ? first - from : 0;
}

/** The lags of the watch events, or of those whose writes were acknowledged in these periods, as the checker gives them. */
export function watchDelays(measured: Measured, periods?: readonly Period[]): Partial<LagFigures> {
  const { history, result } = measured.run;
  const [verdict, evidence = {}] = [
    result.verdicts.find(({ checker }) => checker === "watch"),
    measured.evidence("watch"),
  ];
  if (periods === undefined || verdict === undefined || !evidence.delay) return evidence;
  const isCounted = (time: Nanos): boolean => periodAt(periods, time) !== undefined;
  // A history of all of etcd's requests has another form, which its checker of watches translates too.
  const isOfEtcd = result.verdicts.some(({ checker }) => checker === etcdChecker().name);
  const watched = isOfEtcd
    ? translated(history as unknown as History<EtcdSignature>)
    : (history as unknown as History<WatchSignature>);
  return delaysWhen(watched, verdict, isCounted);
}

const UNDELIVERED =
  "watches ended while events were overdue, so their full lag is unknown; keep the watches open with workloadOptions.kept=1, and end the faults before the load ends";

/** Whether a percentile of the lag falls among the events that never came. */
export function isLagOpen(share: number, overdue: number, events: number): boolean {
  return overdue > (1 - share) * events;
}

/** Milliseconds from the acknowledgement of a write until a watch delivered it. */
export function watchLag(
  measured: Measured,
  percent: 50 | 99,
  periods?: readonly Period[],
): Sample | undefined {
  const { delay, overdue = 0 } = watchDelays(measured, periods);
  const { [`p${percent}`]: value, count = 0 }: { readonly [quantile: string]: number } = Object(delay);
  if (value === undefined) return undefined;
  return limitedBy(isLagOpen(percent / 100, overdue, count) ? UNDELIVERED : undefined, { value });
}

const UNRESUMED =
  "a broken watch was not resumed before the load ended; end the faults earlier, or raise the duration";

/** How many watches per hour the store ended, because it had compacted the revisions that they needed. */
export function watchesCompacted(
  measured: Measured,
  _: unknown,
  periods?: readonly Period[],
): Sample | undefined {
  const { operations, run } = measured;
  if (!operations.some(({ f }) => f === "watch" || f === "look")) return undefined;
  const ofWatches = operations.filter(({ f }) => f === "watch");
  const recorded = compactedAmong(ofWatches);
  // The watch of a cache outlives its client's operations, so only the client's notes show how it ended.
  const broken = new Map<Process, Nanos>();
  const notes = notesIn(run.trace);
  const noted = notes.flatMap((note) => {
    if (note.did !== "unwatch") return [];
    const { process, time, why } = note;
    const from = broken.get(process) ?? time;
    broken.set(process, time);
    if (why !== "broken") broken.delete(process);
    return why === "compacted" && measured.during(time) ? { from, until: time } : [];
  });
  const isOpen = hasUnresumedWatch(ofWatches, measured.sentUntil) || hasUnresumedCache(notes, measured.until);
  return limitedBy(isOpen ? UNRESUMED : undefined, rateOf(measured, [...recorded, ...noted], periods));
}

const UNREAD = "no read of the counter followed the last increment; end the faults earlier";
const UNCERTAIN =
  "an increment with an unknown outcome can hide a duplicate; raise the timeout, or use fewer faults";

/** By how many percent the counter exceeds all that may have been added to it. */
export function duplicates({ run: { history } }: Measured): Sample | undefined {
  const last = history.client.findLast(({ f, type }) => f === "read" && type === "ok");
  const adds = history.client.filter(({ f, type }) => f === "add" && type !== "fail");
  if (adds.length === 0 || typeof last?.output !== "number") return undefined;
  const total = (some: readonly Operation[]): number => sumOf(some.map(({ input }) => Number(input)));
  const certain = adds.filter(({ type }) => type === "ok");
  const sample = { value: (100 * Math.max(0, last.output - total(adds))) / total(adds) };
  if (certain.some(({ completeIndex }) => completeIndex > last.invokeIndex)) return limitedBy(UNREAD, sample);
  return limitedBy(
    certain.length < adds.length && last.output > total(certain) ? UNCERTAIN : undefined,
    sample,
  );
}

/** The functions that wait for a lock or for leadership. Their client keeps its lease alive meanwhile. */
const WAITING = ["acquire", "campaign"];

/** The functions that grant a lease, and return its TTL in seconds. */
export const GRANTING = ["grant", "register", ...WAITING];

/** The functions that a holder calls between its renewals. It cannot renew while such a call hangs. */
const HOLDING = ["increment", "proclaim"];

const UNCONFIRMED =
  "an owner's requests failed or hung for longer than the TTL, and no later renewal showed whether the lease had survived; end the faults earlier, raise the duration, or use the workload lease";

const RENEWED_LATE =
  "the load gave many owners no turn to renew within the TTL; raise the rate, or lower the concurrency";

/** Each renewal is a chance to see a loss. So many of them may come too late for lack of a turn, and leave the count about right. */
const MOST_LAPSED = 0.1;

/** How many leases per hour expired although their owners had always tried to renew them in time. */
export function leasesLost(measured: Measured, _: unknown, periods?: readonly Period[]): Sample | undefined {
  const { lost, unconfirmed, lapsed } = fatesOfLeases(measured.operations);
  const renewals = measured.operations.filter(({ f }) => f === "keepalive").length;
  if (renewals === 0 && lost.length + unconfirmed.length === 0) return undefined;
  const sample = rateOf(measured, lost, periods);
  if (rateOf(measured, unconfirmed, periods)?.value) return limitedBy(UNCONFIRMED, sample);
  // Other workloads let leases lapse on purpose, but an instance of a registry always means to renew in time.
  const isRegistry = measured.operations.some(({ f, type }) => f === "register" && type === "ok");
  return limitedBy(isRegistry && lapsed.length > MOST_LAPSED * renewals ? RENEWED_LATE : undefined, sample);
}

/** A lease is "unconfirmed" if it may have been lost, and has "lapsed" if its owner slept for longer than the TTL. */
type Fate = "lost" | "unconfirmed" | "lapsed";

/** The period begins when the last renewal was sent. Its owner counts as asleep only from the end of the period. */
type KeptLease = Period & { readonly ttl: Nanos; readonly hasFailed?: boolean };

/** A renewal is late if less than its usual latency is left of the TTL, unless this share of the TTL is left. */
const MOST_TRANSIT = 0.1;

/** An owner has to allow for the usual time of its requests. Only a wait of over half the TTL is the store's doing. */
function hangIn(waited: Nanos, ttl: Nanos): Nanos {
  return waited > ttl / 2 ? waited : 0;
}

/** For each lease that had such a fate, the time from its last renewal until its last attempt. */
function fatesOfLeases(operations: readonly Operation[]): Record<Fate, readonly Period[]> {
  /** The lease of a client, or one of several, which has a name. */
  const leaseOf = ({ f, process, input, output }: Operation): Json => {
    const { lease, id } = Object(f === "grant" ? output : input);
    return lease ?? registrars.get(id) ?? process;
  };
  // An instance of a registry names its entry if it may go on as another process.
  const registrars = new Map(
    operations.flatMap(({ f, process, input }) =>
      f === "register" ? [[Object(input).id, process] as const] : [],
    ),
  );
  const revoked = new Set(operations.filter(({ f }) => f === "revoke").map(leaseOf));
  const renewals = operations.filter(({ f, type }) => f === "keepalive" && type === "ok");
  const usual = median(renewals.map(({ invokeTime, completeTime }) => completeTime - invokeTime)) || 0;
  const kept = new Map<Json, KeptLease>();
  const replaced: KeptLease[] = [];
  const [lost, lapsed]: [Period[], Period[]] = [[], []];
  for (const operation of operations) {
    const { f, type, process, input, output, invokeTime, completeTime } = operation;
    const held = HOLDING.includes(f) && kept.get(process);
    if (held) {
      // The time to think is a pause that the holder makes on purpose.
      const waited = Math.max(0, completeTime - invokeTime - (Object(input).think ?? 0));
      const until = held.until + hangIn(waited, held.ttl);
      // The store refuses the write of a holder whose lease is gone.
      const { accepted, written } = Object(output);
      if (accepted === false || written === false) {
        (completeTime - until > held.ttl ? lapsed : lost).push({ from: held.from, until: completeTime });
        kept.delete(process);
      } else {
        const hasFailed = !accepted && (held.hasFailed === true || waited > held.ttl);
        kept.set(process, { ...held, until, hasFailed });
      }
    }
    if (f !== "keepalive" && !GRANTING.includes(f)) continue;
    const lease = leaseOf(operation);
    const seconds = type === "ok" ? Object(output).ttl : 0;
    const before = kept.get(lease);
    if (seconds > 0) {
      // A client that waits for its turn says when it last renewed.
      const { renewed = completeTime - invokeTime } = Object(output);
      const [from, ttl] = [invokeTime + (WAITING.includes(f) ? renewed : 0), seconds * SECOND];
      if (f !== "keepalive" && before !== undefined) replaced.push(before);
      kept.set(lease, { from, until: from + hangIn(completeTime - from, ttl), ttl });
    } else if (f === "keepalive" && before !== undefined) {
      // An owner that waits for a response is not asleep.
      const arrival = invokeTime + Math.min(usual, MOST_TRANSIT * before.ttl);
      const isGivenUp = arrival - before.until > before.ttl || revoked.has(lease);
      if (type === "ok" && !isGivenUp) lost.push({ from: before.from, until: completeTime });
      if (isGivenUp && !revoked.has(lease)) lapsed.push({ from: before.from, until: completeTime });
      if (type === "ok" || isGivenUp) kept.delete(lease);
      else kept.set(lease, { ...before, until: Math.max(before.until, completeTime), hasFailed: true });
    }
  }
  const unconfirmed = [...replaced, ...kept.values()].filter(
    ({ from, until, ttl, hasFailed }) => hasFailed && until - from > ttl,
  );
  return { lost, unconfirmed, lapsed };
}

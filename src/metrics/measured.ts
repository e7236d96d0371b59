/** A run as metrics look at it: its load, its faults, its requests and its leaders. */

import { takesNodesOut } from "../../core/fault.ts";
import { clusterNodesOf } from "../../core/history/cluster-nodes.ts";
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import { History, type Operation } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import { endOfLoad } from "../../core/result/finished-run.ts";
import type { Run } from "../../core/runner/run.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { median } from "../../core/statistics.ts";
import { deadConnectionsIn } from "../../core/timeline/dead-connections.ts";
import { faultsInForce } from "../../core/timeline/in-force.ts";
import type { Duration, Outage } from "../../core/timeline/outages.ts";
import { type Period, periodAt } from "../../core/timeline/periods.ts";
import { isWait } from "../../core/timeline/requests.ts";
import { longest, type Timeline, timelineOf } from "../../core/timeline/timeline.ts";
import { LIMITS } from "../../nemesis/limits.ts";
import { electionsAmong, type Leadership, leadersOf } from "../../reports/explain/leadership.ts";
import { hiddenOutages, limitedBy, unclearOutages } from "./blind-spots.ts";
import { AFTERMATH } from "./measurements.ts";
import { atWorst, isOfClients, type Sample } from "./metric.ts";
import { type Request, requestsOf } from "./requests.ts";
import { withoutGuess } from "./rough-outages.ts";
import { findMetric, kindOf } from "./table.ts";

/** A leader that is back within this time, or within the run's usual failover, has not called for an election. */
const SHORTEST_FAILOVER: Nanos = SECOND;

type MeasuredRun = Pick<Run, "history" | "trace" | "result" | "arrivals">;

/** Where studies measure in another way than reports, nights and comparisons of runs. */
export interface Options {
  /** The faults that are part of the network conditions, and so excuse nothing. */
  readonly networkFaults?: readonly string[];
  /**
   * The clients' timeout, if a failed request is to count as at least that slow, so that no configuration wins by
   * rejecting requests. `requests.ts` has the exceptions. By default, `core/timeline/latency.ts` says what counts.
   */
  readonly failuresAsTimeout?: Nanos;
  /** Set if an application would turn from a dead node to another, so that a misdirected request is not unserved. With false, such a request is lost. */
  readonly excusesMisdirected?: boolean;
  /**
   * Set if `outage` is to leave out the faults that interrupted nothing, so that it is the length of an outage. Otherwise it
   * is the cost of a fault, which also rises when a harmless fault becomes harmful. A comparison of commits needs that.
   */
  readonly skipsHarmlessFaults?: boolean;
  /** The planned length of the load. Rates then leave out the time in which the run only waits for its last responses. */
  readonly duration?: Nanos;
  /** Set in a search for the capacity. An overloaded system also serves the repeated attempts of a request, which count. */
  readonly countsEveryAttempt?: boolean;
}

export class Measured {
  readonly run: MeasuredRun;
  readonly from: Nanos;
  readonly until: Nanos;
  /** Every start of a fault, also if it was refused or came after the load. */
  readonly attemptedFaults: readonly FaultSpan[];
  /** The faults injected under load, except those that are network conditions. */
  readonly faults: readonly FaultSpan[];
  /** The operations invoked under load. */
  readonly operations: readonly Operation[];
  readonly options: Options;
  #asked: readonly Request[] | undefined;
  #requests: readonly Request[] | undefined;
  #blindSpotOfOutages: string | undefined;

  constructor(run: MeasuredRun, options: Options = {}) {
    this.options = options;
    const { load = 0, end = 0 } = run.result.phases;
    this.run = measurablePartOf(run);
    this.from = load;
    this.until = endOfLoad(run) ?? end;
    this.operations = this.run.history.client.filter(({ invokeTime }) => this.during(invokeTime));
    this.attemptedFaults = faultsInForce(run);
    this.faults = this.attemptedFaults.filter(
      ({ fault, from, refused }) =>
        this.during(from) && refused === undefined && !options.networkFaults?.includes(fault),
    );
  }

  get timeline(): Timeline {
    return timelineOf(this.run.history);
  }

  /** Why the timeline may lack outages; empty if there is no such reason. */
  get blindSpotOfOutages(): string {
    this.#blindSpotOfOutages ??= hiddenOutages(this) ?? unclearOutages(this) ?? "";
    return this.#blindSpotOfOutages;
  }

  /** When the clients stopped sending. The load ends later, since its last requests may hang until their timeout. */
  get sentUntil(): Nanos {
    const planned = this.from + (this.options.duration ?? Infinity);
    return Math.min(this.until, Math.max(planned, this.operations.at(-1)?.invokeTime ?? 0));
  }

  /** The requests that were due under load. A load that was cut short has no later ones. */
  get requests(): readonly Request[] {
    this.#requests ??= this.asked.filter(({ outcome }) => outcome !== "accepted");
    return this.#requests;
  }

  /** The requests, and the waits that the store has accepted. A share of failures is a share of these. */
  get asked(): readonly Request[] {
    if (this.#asked) return this.#asked;
    const { arrivals = [], result, history } = this.run;
    const circumstances = {
      arrivals,
      timeout: this.options.failuresAsTimeout ?? 0,
      isReal: result.traceHash === "",
      isPinned: this.options.excusesMisdirected === false,
      firstFault: this.faults[0]?.from ?? Infinity,
      deadConnections: deadConnectionsIn(this.timeline.tracks, history, this.timeline.faults),
    };
    this.#asked = requestsOf(this.operations, circumstances).filter(({ due }) => due < this.until);
    return this.#asked;
  }

  /** The requests that were due in these periods, which are sorted and do not overlap; by default all. */
  requestsIn(periods?: readonly Period[], among: readonly Request[] = this.requests): readonly Request[] {
    return periods ? among.filter(({ due }) => periodAt(periods, due)) : among;
  }

  /** The functions that its requests call. A function that waits is a request only when it fails, so it has no figures. */
  get kinds(): readonly string[] {
    const waiting = new Set(this.operations.filter(isWait).map(({ f }) => f));
    return [...new Set(this.requests.map(({ f }) => f))].filter((f) => !waiting.has(f));
  }

  unserved(requests: readonly Request[] = this.requests): readonly Request[] {
    return requests.filter(
      ({ outcome }) =>
        !["served", "accepted", "conflicted"].includes(outcome) &&
        !(this.options.excusesMisdirected && outcome === "misdirected"),
    );
  }

  /** When a leader followed another, or was elected again; undefined if the run shows no leader at all. */
  get leaderChanges(): readonly Nanos[] | undefined {
    const leaders = this.#leadersUntil(this.until);
    if (leaders.length === 0) return undefined;
    return electionsAmong(leaders).filter((time) => this.during(time));
  }

  /** The longest outage under the fault or after its heal, as when a node that comes back unseats the leader. */
  outageOf(fault: FaultSpan): Duration {
    const later = this.outagesAfter(fault).filter(({ inner }) => inner.from >= fault.until);
    return longest([this.timeline.outageOf(fault), ...later]) as Duration;
  }

  /** The outages that began under the fault or soon after its heal, and before the next fault. */
  outagesAfter(fault: FaultSpan): readonly Outage[] {
    const { timeline } = this;
    const next = timeline.faults.find(({ from }) => from > fault.doneBy)?.from ?? Infinity;
    const end = Math.min(next, fault.until + AFTERMATH);
    return timeline.outages.filter(({ inner }) => inner.from >= fault.from && inner.from < end);
  }

  get finishedFailovers(): readonly Outage[] {
    if (this.timeline.longestOutage === undefined) return [];
    const leaders = this.#leadersUntil(this.run.history.end);
    // A probe may find a leader long after its election, such as when it aims the next fault.
    const probes = leaders.flatMap(({ from, end, isElected }) =>
      end === "fell silent" && !isElected ? from : [],
    );
    return this.timeline.failovers(electionsAmong(leaders).filter((time) => !probes.includes(time)));
  }

  /**
   * The outages under a fault that took the leader out and left a majority running. Only the load of a study waits for an
   * outage to end, so in any other run they say nothing.
   */
  get #lossesOfLeader(): readonly Outage[] {
    const { timeline, faults, options } = this;
    if (options.duration === undefined) return [];
    const nodes = clusterNodesOf(this.run.history);
    const isOfLeader = (fault: FaultSpan): boolean => {
      const leader = this.#leadersUntil(this.until).findLast(({ from }) => from <= fault.from)?.node ?? "";
      const cutOff = nodes.filter((peer) =>
        fault.cut.some((pair) => peer !== leader && pair.includes(peer) && pair.includes(leader)),
      );
      return (
        (takesNodesOut(fault.effect) && fault.nodes.includes(leader)) ||
        (cutOff.length > 0 && 2 * cutOff.length >= nodes.length)
      );
    };
    return timeline.outages.filter(
      (outage) =>
        timeline.unavoidable(outage) === 0 &&
        faults.some(
          (fault) => fault.from <= outage.inner.until && fault.until > outage.inner.from && isOfLeader(fault),
        ),
    );
  }

  /** The failovers that had not ended with the load. */
  get unfinishedFailovers(): readonly Outage[] {
    return this.#lossesOfLeader.filter((outage) => outage.isOpen && this.timeline.hadMajority(outage));
  }

  /** The proven outages after a loss of the leader that no election ended, although a majority was there. */
  get missedFailovers(): readonly Outage[] {
    const finished = this.finishedFailovers;
    const shortest = Math.max(SHORTEST_FAILOVER, median(finished.map(({ length }) => length)) || 0);
    return this.#lossesOfLeader.filter(
      (outage) =>
        !outage.isOpen &&
        outage.least >= shortest &&
        !finished.includes(outage) &&
        this.timeline.hadMajority(outage),
    );
  }

  /** The losses of the leader in which other faults may have disabled the majority. Such a failover may have any length. */
  get unclearFailovers(): readonly Outage[] {
    return this.#lossesOfLeader.filter((outage) => !this.timeline.hadMajority(outage));
  }

  #leadersUntil(end: Nanos): readonly Leadership[] {
    return leadersOf(this.run, end, ({ kind, detail }) =>
      kind === "become-leader" ? { leads: true, term: Number(detail.term) } : undefined,
    );
  }

  /** The faults, without the limits on a resource that stay until the load ends. */
  get incidents(): readonly FaultSpan[] {
    return this.faults.filter(({ fault, until }) => !isLimitFault(fault) || until < this.until);
  }

  during(time: Nanos): boolean {
    return time >= this.from && time < this.until;
  }

  /** The metrics of these names; those without data are missing. With `periods`, each must be `isDiluted`. */
  samples(wanted: readonly string[], periods?: readonly Period[]): { readonly [metric: string]: Sample } {
    const samples: { [metric: string]: Sample } = {};
    for (const name of wanted) {
      const [metric, kind] = [findMetric(name), kindOf(name)];
      const requests = metric?.ofRequests
        ? this.requestsIn(periods, metric.countsWaits ? this.asked : this.requests).filter(
            ({ f }) => f === (kind ?? f),
          )
        : [];
      const sample =
        (kind !== undefined && !this.kinds.includes(kind)) ||
        (this.run.result.onlyObserves && metric && isOfClients(metric))
          ? undefined
          : metric?.measure(this, requests, periods);
      const known = limitedBy(metric?.awaits && this.blindSpotOfOutages, sample);
      if (known === undefined) continue;
      const isOutage = metric?.isMeanOfOutages || name === "longest-outage";
      samples[name] = isOutage
        ? this.#withStalls(withoutGuess(this.#bounded(known)), metric?.isMaximum)
        : withoutGuess(known);
    }
    return samples;
  }

  /** An outage that was too brief to measure cannot have outlasted the waits for a success. */
  #bounded(outage: Sample): Sample {
    if (!outage.isLowerBound || outage.blindSpot !== undefined) return outage;
    const most = Math.max(outage.value, this.timeline.longestWait / SECOND);
    return Number.isFinite(most) ? { ...outage, most } : outage;
  }

  /** A stall that may be a wait on purpose proves no outage, but it may have been one. */
  #withStalls(outage: Sample, isMaximum = false): Sample {
    const stall = Math.max(0, ...this.timeline.excusedStalls.map(({ length }) => length)) / SECOND;
    const { value, isLowerBound } = atWorst(outage);
    const most = isMaximum ? Math.max(value, stall) : value + stall;
    return isLowerBound || most === value ? outage : { ...outage, isLowerBound: true, most };
  }

  /** What the checker of this name found, in figures. */
  evidence(checker: string): { readonly [field: string]: Json } | undefined {
    const verdict = this.run.result.verdicts.find((each) => each.checker === checker);
    return verdict?.evidence as { readonly [field: string]: Json } | undefined;
  }
}

/** Requests to a mock say nothing about the system, so no metric, plot or table gets to see them. */
function measurablePartOf(run: MeasuredRun): MeasuredRun {
  return run.result.onlyObserves
    ? { ...run, history: new History(run.history, new Int32Array()), arrivals: [] }
    : run;
}

export function isLimitFault(name: string): boolean {
  return LIMITS.some(({ fault }) => fault === name);
}

/**
 * The rule for a watch that delivers nothing, for every workload with watches.
 *
 * A watch has *stalled* if it was open, an acknowledged write was due to it, and it made no progress for the whole of a
 * bound. A watch that lags but moves on is only slow, and a watch need not deliver anything after its end. A
 * fault that may have broken the watch's connection unnoticed excuses the silence for good. Other faults only stop the
 * clock while they last. Times are those of the tester.
 */
import type { Excused } from "../../core/checker.ts";
import { takesNodesOut } from "../../core/fault.ts";
import { type Causes, causesIn } from "../../core/history/causes.ts";
import { type FaultSpan, fields } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos, NodeId, Process } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/history/op.ts";
import { toldApart } from "../../core/runtime/distinct-times.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { sumOf } from "../../core/statistics/sum.ts";
import { lowerBound } from "../bisect.ts";
import { type Findings, who } from "../findings.ts";

/** How long a watch may stay silent, unless a workload's options say otherwise. */
export const LONGEST_SILENCE: Nanos = 30 * SECOND;

/** A watch that has lacked a write for less than this needs no excuse. */
const IN_FLIGHT: Nanos = SECOND / 2;

export const GUARANTEE = "watch: progress";
const CUT_OFF = "a fault may have broken their connection";
const HINDERED = "faults were in force while they were silent";
const UNTIMED = "they ended at an unknown time";

type Act = Pick<Operation, "process" | "node" | "invokeTime" | "completeTime" | "completeIndex">;

/** An acknowledged change of one key. */
export interface Written {
  readonly revision: number;
  readonly key: string;
  readonly type: "put" | "delete";
  readonly by: Act;
}

/** A time in which a watch was open and made no progress. */
export interface Silence {
  readonly from: Nanos;
  readonly until: Nanos;
  /** The watch must deliver the changes after this revision, */
  readonly reached: number;
  /** and among those changes, only the ones whose writes began after this time. It is undefined if the start is unknown. */
  readonly since: Nanos | undefined;
  /** The operation that shows the watch still open at `until`. */
  readonly by: Act;
}

export interface Listener {
  readonly opening: Act;
  /** The other nodes that may hold the watch's connection. */
  readonly redirectedTo?: readonly NodeId[] | undefined;
  /** What the watch was asked for, in words. */
  request(): string;
  /** The watch's last silence, and every earlier one that lasted for the bound. */
  readonly silences: readonly Silence[];
  /** If the watch ended at an unknown time: the longest that its last silence may have been. */
  readonly possibleSilence?: Silence | undefined;
  /** True if its client can go on listening to it. */
  readonly isOpen: boolean;
  /** True if its client watches again whenever the store ends the watch, which the history does not record. */
  readonly isRenewed?: boolean;
  wants(change: Written): boolean;
}

/**
 * What the end of a history shows of a watch. A watch is "behind" if it lacks a write and still has time, and "unproven"
 * if it lacks a write, but may have begun after that write.
 */
export type Standing = "current" | "behind" | "unproven" | "excused" | "stalled";

/** The watches of one history. */
export class Silences {
  /** By process, the standing of the watches that it still has open. Of several watches, one that lacks a write decides. */
  readonly open = new Map<Process, Standing>();
  /** The watches that have stalled unless they ended early, which the history does not say. */
  readonly undecided: Listener[] = [];
  readonly #history: History;
  readonly #bound: Nanos;
  readonly #causes: Causes;
  readonly #findings: Findings;
  readonly #changes: readonly Written[];
  readonly #excuses = { [CUT_OFF]: 0, [HINDERED]: 0 };
  #checked = 0;
  #servers: ReadonlySet<NodeId | undefined> | undefined;

  constructor(history: History, changes: readonly Written[], bound: Nanos, findings: Findings) {
    this.#history = history;
    this.#bound = bound;
    this.#causes = causesIn(history);
    this.#findings = findings;
    this.#changes = changes.toSorted((a, b) => a.revision - b.revision);
  }

  /** How many watches there were. */
  get count(): number {
    return this.#checked + this.undecided.length + sumOf(Object.values(this.#excuses));
  }

  get excused(): Excused {
    const remedy = "Leave more time between the faults with --fault-interval.";
    const { length } = this.undecided;
    const causes = { ...this.#excuses, ...(length > 0 && { [UNTIMED]: length }) };
    return { guarantee: GUARANTEE, unit: "watches", checked: this.#checked, causes, remedy };
  }

  /** Reports the watch if it has stalled, and otherwise counts it as checked or excused. */
  check(watch: Listener): void {
    let standing: Standing = "current";
    let excuse: typeof CUT_OFF | typeof HINDERED | undefined;
    for (const silence of watch.silences) {
      const since = silence.since ?? watch.opening.invokeTime;
      const [first, local] = this.#lacked(watch, silence, since);
      // A watch that is still open must also deliver the writes after its last look.
      const isLacking =
        first !== undefined ||
        (watch.isOpen && this.#lacked(watch, { ...silence, until: Infinity }, since)[0] !== undefined);
      standing = !isLacking ? "current" : silence.since === undefined ? "unproven" : "behind";
      if (first === undefined) continue;
      const waited = (change: Written | undefined): Nanos =>
        change ? silence.until - Math.max(silence.from, change.by.completeTime) : 0;
      if (this.#mayBeCutOff(watch, silence)) {
        // A watch that has delivered again has kept its connection.
        standing = "excused";
        if (waited(first) >= IN_FLIGHT) excuse = silence === watch.silences.at(-1) ? CUT_OFF : HINDERED;
        continue;
      }
      // A watch whose start nobody has confirmed is in place once the bound has passed.
      const due =
        silence.since === undefined
          ? this.#lacked(watch, silence, watch.opening.invokeTime + this.#bound)
          : [first, local];
      if (waited(due[0]) < this.#bound) continue;
      if (due.some((change) => change && this.#reportIfStalled(watch, silence, change))) {
        [standing, excuse] = ["stalled", undefined];
        break;
      }
      excuse = HINDERED;
    }
    if (excuse !== undefined) this.#excuses[excuse]++;
    else if (standing !== "stalled" && this.#mayHaveStalled(watch)) this.undecided.push(watch);
    else this.#checked++;
    const { process } = watch.opening;
    const other = this.open.get(process);
    if (watch.isOpen && other !== "behind" && other !== "stalled" && (standing !== "current" || !other))
      this.open.set(process, standing);
  }

  #mayHaveStalled(watch: Listener): boolean {
    const { possibleSilence: silence, opening } = watch;
    if (silence === undefined || this.#mayBeCutOff(watch, silence)) return false;
    return this.#lacked(watch, silence, silence.since ?? opening.invokeTime).some(
      (change) =>
        change && this.#calmIn(watch, Math.max(silence.from, change.by.completeTime), silence.until, change),
    );
  }

  /** The first change that the watch lacks, and the first such change that the watch's own node has acknowledged. */
  #lacked(watch: Listener, { reached, until }: Silence, since: Nanos): (Written | undefined)[] {
    const changes = this.#changes;
    let first: Written | undefined;
    // Revisions grow with time, so no change that was acknowledged before `since` follows one that began after `since`.
    let at = lowerBound(changes, ({ revision, by }) => revision <= reached || by.completeTime < since);
    for (let change = changes[at]; change && change.by.invokeTime <= until; change = changes[++at]) {
      const { invokeTime, completeTime, node } = change.by;
      if (change.revision <= reached || invokeTime < since || completeTime > until) continue;
      if (!watch.wants(change)) continue;
      first ??= change;
      if (node === watch.opening.node) return [first, change];
    }
    return [first];
  }

  #mayBeCutOff({ opening, redirectedTo = [] }: Listener, { from, until, reached }: Silence): boolean {
    // The connection still worked when the last write that the watch has passed began.
    const passed = this.#changes[lowerBound(this.#changes, ({ revision }) => revision <= reached) - 1];
    const alive = Math.max(opening.invokeTime, Math.min(from, passed?.by.invokeTime ?? 0));
    return [opening.node, ...redirectedTo].some((node) =>
      this.#causes({ from: alive, until, node }).some(breaksConnections),
    );
  }

  #reportIfStalled(watch: Listener, silence: Silence, change: Written): boolean {
    const calm = this.#calmIn(watch, Math.max(silence.from, change.by.completeTime), silence.until, change);
    if (calm === undefined) return false;
    const { revision, key, type, by } = change;
    const elapsedNs = calm.until - calm.from;
    const [took, allowed] = toldApart(elapsedNs, this.#bound);
    this.#findings.addLazily("stalled watch", GUARANTEE, () => ({
      witness: [by.completeIndex, silence.by.completeIndex],
      time: calm.until,
      explanation: `A watch of ${who(watch.opening)} (${watch.request()}) lacked the ${type} of ${key} at revision ${revision}, acknowledged to ${who(by)}. The watch ${watch.isRenewed ? "(which the client opens again whenever the store ends it)" : "stayed open and"} made no progress for ${took}, which no fault explains. The limit is ${allowed}.`,
      facts: { key, revision, change: type, fromNs: calm.from, elapsedNs, limitNs: this.#bound },
    }));
    return true;
  }

  /** The first part of this time that lasted for the bound, and in which no fault kept the change from the watch. */
  #calmIn({ opening: { node }, redirectedTo }: Listener, from: Nanos, until: Nanos, { by }: Written) {
    let start = from;
    for (const fault of this.#causes({ from, until })) {
      if (by.node === node && redirectedTo === undefined && this.#takesOnlyPeersOut(fault, node)) continue;
      if (fault.from - start >= this.#bound) return { from: start, until: fault.from };
      start = Math.max(start, fault.until);
    }
    return until - start >= this.#bound ? { from: start, until } : undefined;
  }

  /** A node that has acknowledged a write needs no peer to deliver it. The node may still need a service that no client uses. */
  #takesOnlyPeersOut({ effect, nodes, cut }: FaultSpan, node: NodeId | undefined): boolean {
    this.#servers ??= new Set(this.#history.client.map((operation) => operation.node));
    const [servers, victims] = [this.#servers, [...nodes, ...cut.flat()]];
    return (
      takesNodesOut(effect) &&
      victims.length > 0 &&
      victims.every((each) => each !== node && servers.has(each))
    );
  }
}

/**
 * Whether a fault that hit a node may have ended the connections of its clients without telling them. A pause, or a cut
 * between nodes, leaves those connections alone, so a store that drops a watch then can and must say so.
 */
function breaksConnections({
  effect,
  needs,
  nodes,
  cut,
  did,
  healed,
  from,
  until,
  index,
}: FaultSpan): boolean {
  // Faultline's own cuts, which are no events of the history, are between nodes.
  if (index < 0 || effect === "paused" || effect === "stalled" || needs?.includes("clocks")) return false;
  if (effect === "down" || cut.flat().includes(CLIENTS)) return true;
  // A bad network breaks a connection by dropping it, or by keeping it idle until one side gives up.
  if (effect === "degraded") return Number(fields(healed).dropped) > 0 || until - from >= LONGEST_SILENCE;
  if (effect !== undefined) return cut.length === 0;
  // A fault that declares no effect may do anything to the nodes that it names, or to any node while it lasts.
  return nodes.length > 0 || (cut.length === 0 && fields(did).instant !== true);
}

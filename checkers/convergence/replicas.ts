/**
 * The one rule for reads that may be stale. The *final reads* follow the last write and the last fault. The replicas have
 * `within` to catch up, and that time starts anew whenever a node shows a value that it has not shown before. All reads
 * after that *deadline* must be equal and complete. Earlier reads prove nothing, so a shrunk script may read at any time.
 */
import { faultCall } from "../../core/history/fault-call.ts";
import { faultSpans, fields, strings } from "../../core/history/fault-spans.ts";
import type { History, Operation } from "../../core/history/history.ts";
import { AWAIT_MAJORITY } from "../../core/history/minority.ts";
import type { Json, Nanos, NodeId, Signature } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { type Entries, entriesIn, type Ledger } from "../durability/ledger.ts";
import { lastHeal } from "../durability/losses.ts";
import { seconds, stateKey } from "../properties/settling.ts";

export interface Patience {
  /** How long a wrong state must stay unchanged before it is a violation. */
  readonly within: Nanos;
  /** How long the replicas must agree before the final reads end. */
  readonly stable: Nanos;
  /** The pause before the first of the final reads. */
  readonly delay: Nanos;
  /** The workload's option that sets `within` in milliseconds, if it has one. */
  readonly option?: string;
  /** The option that sets `stable`, if that is another option. */
  readonly stableOption?: string;
}

/** The greatest value of those options. */
export const LONGEST_SETTLE_MS = 600_000;

/** For a store whose reads are seldom stale, and whose runs therefore end at the first complete reads. */
export const USUAL_PATIENCE: Patience = { within: 30 * SECOND, stable: 0, delay: 0 };

/** Replicas that still change after so many times `within` are not waited for. */
const LONGEST = 4;

/** A final read of one key that has succeeded. Equal values have the same `state`. */
export interface Sighting {
  readonly by: Operation;
  readonly value: Json;
  readonly state: string;
}

/** The final reads of one key. */
export interface FinalKey {
  readonly key: Json;
  readonly sightings: readonly Sighting[];
  /** The last sighting of each node. */
  readonly last: readonly Sighting[];
}

export interface FinalReads {
  /** When the last write or fault ended. */
  readonly calm: Nanos;
  readonly deadline: Nanos;
  /** When a node last answered for the first time, or with another value than before. */
  readonly changed: Nanos;
  /** Whether a node has gone back to a value that it had left. Each delete of a register brings back null. */
  readonly hasFlipped: boolean;
  /** Whether new values still appeared when the longest wait was over. */
  readonly isRestless: boolean;
  readonly keys: readonly FinalKey[];
  /** The nodes that clients have asked, apart from those that have left the cluster. */
  readonly nodes: readonly NodeId[];
  /** The nodes that lack a final read of some key, or whose last attempt has failed. */
  readonly unread: readonly NodeId[];
}

/** The sightings of one key so far, and the states that each node has shown. */
interface Track {
  readonly sightings: Sighting[];
  readonly nodes: Map<NodeId | undefined, { readonly last: Sighting; readonly states: Set<string> }>;
}

/** The replicas of a store, as a workload's reads show them. */
export class Replicas<S extends Signature> {
  readonly ledger: Ledger<S>;
  readonly patience: Patience;
  readonly #studies = new WeakMap<History<S>, FinalReads | undefined>();

  constructor(ledger: Ledger<S>, patience: Patience = USUAL_PATIENCE) {
    this.ledger = ledger;
    this.patience = patience;
  }

  /** Undefined if the history is unfinished, or if it ends under a fault. */
  finalReads(history: History<S>): FinalReads | undefined {
    if (!this.#studies.has(history)) this.#studies.set(history, this.#study(history));
    return this.#studies.get(history);
  }

  /** Whether a read began so late that it must be right. */
  isDue(history: History<S>, { invokeTime }: Pick<Operation, "invokeTime">): boolean {
    return invokeTime >= (this.finalReads(history)?.deadline ?? Infinity);
  }

  /** The end of a sentence about a state that may yet become right. It says why, and how to allow more time. */
  whyUndecided(history: History<S>): string {
    const final = this.finalReads(history);
    const { within, option } = this.patience;
    if (final === undefined || !final.isRestless)
      return `the reads did not go on for the ${seconds(within)} that replicas have to catch up`;
    const took = final.deadline - within - final.calm;
    const more = `; to allow more time, add --set workloadOptions.${option}=${Math.ceil(Math.min(600, took / SECOND)) * 1000}`;
    return `the replicas were still changing ${seconds(took)} after the last write and fault${option ? more : ""}`;
  }

  #study(typed: History<S>): FinalReads | undefined {
    const history = typed as unknown as History;
    if (history.columns.unfinished === true) return undefined;
    const { writes, reads } = entriesIn(typed, this.ledger);
    const calm = calmAfter(history, writes);
    if (calm === undefined) return undefined;
    const removed = strings(fields(lastHeal(history)?.value ?? null).removed);
    const { normalise = (value: Json): Json => value } = this.ledger;
    const { within } = this.patience;
    const written = new Set<Json>(["", ...writes.map(({ key }) => key)]);
    const hasAnswered = new Map<NodeId | undefined, boolean>();
    const byKey = new Map<Json, Track>();
    let [progress, changed, hasFlipped] = [calm.time, calm.time, false];
    for (const { key, value: raw, by } of reads) {
      if (by.invokeIndex < calm.index || !written.has(key) || removed.includes(by.node ?? "")) continue;
      hasAnswered.set(by.node, raw !== undefined);
      if (raw === undefined) continue;
      const value = normalise(raw);
      const sighting = { by, value, state: stateKey(value) };
      const track: Track = byKey.get(key) ?? { sightings: [], nodes: new Map() };
      const { last, states = new Set<string>() } = track.nodes.get(by.node) ?? {};
      if (last?.state !== sighting.state) changed = Math.max(changed, by.completeTime);
      if (last !== undefined && last.state !== sighting.state) {
        if (states.has(sighting.state)) hasFlipped ||= value !== null;
        // A node that still had its old value after the deadline has changed too late.
        else if (last.by.invokeTime < progress + within) progress = Math.max(progress, by.completeTime);
      }
      track.sightings.push(sighting);
      track.nodes.set(by.node, { last: sighting, states: states.add(sighting.state) });
      byKey.set(key, track);
    }
    const keys = [...byKey].map(([key, { sightings, nodes }]) => ({
      key,
      sightings,
      last: [...nodes.values()].map(({ last }) => last),
    }));
    const asked = new Set<NodeId>();
    for (const { askedNode } of history.client) if (askedNode !== undefined) asked.add(askedNode);
    const nodes = [...asked].filter((node) => !removed.includes(node));
    const isRead = (node: NodeId): boolean =>
      hasAnswered.get(node) === true && keys.every(({ last }) => last.some(({ by }) => by.node === node));
    return {
      calm: calm.time,
      deadline: progress + within,
      changed,
      hasFlipped,
      isRestless: progress - calm.time > LONGEST * within,
      keys,
      nodes,
      unread: nodes.filter((node) => !isRead(node)),
    };
  }
}

export function differ(sightings: readonly Sighting[]): boolean {
  return sightings.some(({ state }) => state !== sightings[0]?.state);
}

/**
 * The end of the last write and of the last fault. The tests of a minority are faults too, and only `heal-all` ends them.
 * A write of unknown outcome may land later, which then counts as progress.
 */
function calmAfter(history: History, writes: Entries["writes"]): { index: number; time: Nanos } | undefined {
  const { nemesis, end } = history;
  const healed = lastHeal(history);
  const stage = nemesis.findLast(({ f }) => f === "heal-all" || f === "heal-core" || f === AWAIT_MAJORITY);
  if (stage !== undefined && stage !== lastHeal({ nemesis: [stage] })) return undefined;
  if (!healed && faultSpans(history).some((span) => span.until === end && span.healed === null))
    return undefined;
  let { index = -1, time = 0 } =
    nemesis.findLast(({ f }) => ["start", "heal"].includes(faultCall(f).verb)) ?? {};
  for (const { by } of writes) {
    const isOpen = by.completeIndex === Infinity;
    index = Math.max(index, isOpen ? by.invokeIndex : by.completeIndex);
    time = Math.max(time, isOpen ? by.invokeTime : by.completeTime);
  }
  return { index, time };
}

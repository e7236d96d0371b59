/** The nodes' logs, entry by entry, as they had come to be by some moment. Only the simulator sees them. */

import { strings } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import type { FinishedRun } from "../../../core/result/finished-run.ts";
import type { Logs } from "../../../reports/explain/consensus/logs.ts";
import { LAST_FOLLOWED } from "../observers/log-events.ts";

type Event = FinishedRun["trace"][number];

/** What happened to a node's copy of an entry. */
export interface Step {
  readonly time: Nanos;
  readonly did:
    | "appended"
    | "durable"
    | "fsync of a truncated copy"
    | "applied"
    | "refused"
    | "truncated"
    | "replaced by a snapshot"
    | "received in a snapshot"
    | "gone after a restart"
    | "wiped to join as a new member"
    | "read back as something else"
    | "found after a restart";
  /** The revision of the store after it was applied. */
  readonly revision?: number;
  /** Of a transaction: whether its comparisons held. */
  readonly held?: boolean;
  /** Why it was refused. */
  readonly error?: string;
}

interface Commit {
  readonly time: Nanos;
  readonly leader: NodeId;
  readonly term: number;
  /** The last entry that was committed with it. */
  readonly index: number;
  /** Whom the leader took to have that one, rightly or not, voters or not. */
  readonly holders: readonly string[];
}

export interface LogEntry {
  readonly index: number;
  readonly term: number;
  /** "put of k, proposed by n2" */
  readonly what: string;
  /** Who had it first, and when. */
  readonly author: NodeId;
  readonly made: Nanos;
  /** The client that had requested it, and when, if that is known. */
  readonly request: { readonly process: number; readonly asked: Nanos } | undefined;
  /** By the first leader that did. */
  commit: Commit | undefined;
  readonly copies: Map<NodeId, Step[]>;
}

/** Every entry that any node had had by then, in the order in which they were made. Linear in the trace. */
export function logEntries({ trace }: Pick<FinishedRun, "trace">, until: Nanos): readonly LogEntry[] {
  return replayed(trace, until).entries;
}

/** What each node held then. Empty if that was not recorded. */
export function heldLogs(
  { trace }: Pick<FinishedRun, "trace">,
  nodes: readonly NodeId[],
  until: Nanos,
): Logs["nodes"] {
  const { entries, logs } = replayed(trace, until);
  const isWhole = entries.length > 0 && entries.every(({ index }) => index < LAST_FOLLOWED);
  return isWhole ? nodes.flatMap((node) => logs.get(node)?.state ?? []) : [];
}

function replayed(
  trace: FinishedRun["trace"],
  until: Nanos,
): { entries: LogEntry[]; logs: Map<NodeId, NodeLog> } {
  const entries = new Map<Json | undefined, LogEntry>();
  const committed = new Map<number, LogEntry>();
  const logs = new Map<NodeId, NodeLog>();
  for (const event of trace) {
    const { time, node, kind, detail } = event;
    if (time > until) break;
    const log = logs.get(node) ?? new NodeLog(node);
    logs.set(node, log);
    const named = (): LogEntry[] =>
      (Array.isArray(detail.entries) ? detail.entries : []).flatMap((number) => entries.get(number) ?? []);
    const index = Number(detail.index);
    if (kind === "recovered") log.snapshot = log.commit = Number(detail.snapshot);
    if (kind === "snapshot-saved" || kind === "snapshot-restored")
      log.snapshot = Math.max(log.snapshot, index);
    if (kind === "entries-committed" || kind === "carried-out") log.commit = Math.max(log.commit, index);
    if (kind === "entry-made") entries.set(detail.number, entryOf(event));
    else if (kind === "entries-appended") log.append(named(), time);
    else if (kind === "entries-synced") log.sync(named(), time);
    else if (kind === "entries-read") log.recover(event, named());
    else if (kind === "log-truncated") log.cut(Number(detail.from), { time, did: "truncated" });
    else if (kind === "snapshot-restored") log.restore(index, committed, time);
    else if (kind === "carried-out") log.apply(event);
    else if (kind === "entries-committed")
      for (const entry of log.uncommitted(index)) {
        entry.commit = {
          time,
          leader: node,
          term: Number(detail.term),
          index,
          holders: strings(detail.holders),
        };
        committed.set(entry.index, entry);
      }
  }
  return { entries: [...entries.values()], logs };
}

/** Whether an entry is a request that was sent for this operation. The next may begin in the moment in which it ends. */
export function isFor({ request }: LogEntry, { process, invokeTime, completeTime }: Operation): boolean {
  return request?.process === process && request.asked >= invokeTime && request.asked < completeTime;
}

/** The first time that this happened to a node's copy. */
function stepOf({ copies }: LogEntry, node: NodeId, did: Step["did"]): Step | undefined {
  return copies.get(node)?.find((step) => step.did === did);
}

function entryOf({ time, node, detail: { index, term, what, process, asked } }: Event): LogEntry {
  return {
    index: Number(index),
    term: Number(term),
    what: String(what),
    author: node,
    made: time,
    request: typeof process === "number" ? { process, asked: Number(asked) } : undefined,
    commit: undefined,
    copies: new Map(),
  };
}

/** What one node holds; each change is noted with the entries that it concerns. */
class NodeLog {
  /** The last index of its snapshot, and the last that it has committed or applied. */
  snapshot = 0;
  commit = 0;
  readonly #node: NodeId;
  /** By index. */
  readonly #held: (LogEntry | undefined)[] = [];
  /** All that it ever held, by index and term: a faulty node may apply what it had truncated. */
  readonly #had = new Map<string, LogEntry>();
  /** How often an entry is on its way to the disk: what was truncated and appended again is durable with the last. */
  readonly #unsynced = new Map<LogEntry, number>();
  /** Up to which entry its state has come. */
  #applied = 0;
  /** A node that was wiped comes back as another member. */
  #member: Json | undefined;

  constructor(node: NodeId) {
    this.#node = node;
  }

  get state(): Logs["nodes"][number] {
    const { snapshot, commit } = this;
    const terms = new Map(this.#held.flatMap((entry) => (entry ? [[entry.index, entry.term] as const] : [])));
    return { node: this.#node, terms, last: Math.max(this.#held.length - 1, snapshot), commit, snapshot };
  }

  append(entries: readonly LogEntry[], time: Nanos): void {
    for (const entry of entries) {
      this.cut(entry.index, { time, did: "truncated" });
      this.#hold(entry);
      this.#unsynced.set(entry, (this.#unsynced.get(entry) ?? 0) + 1);
      this.#note(entry, { time, did: "appended" });
    }
  }

  sync(entries: readonly LogEntry[], time: Nanos): void {
    for (const entry of entries) {
      const left = (this.#unsynced.get(entry) ?? 1) - 1;
      this.#unsynced.set(entry, left);
      if (left === 0 && this.#held[entry.index] === entry) this.#note(entry, { time, did: "durable" });
      else if (stepOf(entry, this.#node, "truncated") !== undefined)
        this.#note(entry, { time, did: "fsync of a truncated copy" });
    }
  }

  cut(from: number, step: Step): void {
    for (const entry of this.#held.splice(from)) this.#note(entry, step);
  }

  recover({ time, detail }: Event, read: readonly LogEntry[]): void {
    const first = Number(detail.first);
    const gone = {
      time,
      did: detail.member === this.#member ? "gone after a restart" : "wiped to join as a new member",
    } as const;
    this.#member = detail.member;
    this.#unsynced.clear();
    this.cut(first + read.length, gone);
    for (const entry of read) {
      const before = this.#held[entry.index];
      if (before !== entry)
        this.#note(before, entry.made === time ? { time, did: "read back as something else" } : gone);
      const last = entry.copies.get(this.#node)?.findLast(({ did }) => did !== "fsync of a truncated copy");
      if (before !== entry || last?.did === "appended")
        this.#note(entry, { time, did: "found after a restart" });
      this.#hold(entry);
    }
    this.#applied = Math.min(this.#applied, first + read.length - 1);
  }

  restore(index: number, committed: ReadonlyMap<number, LogEntry>, time: Nanos): void {
    const replaced = { time, did: "replaced by a snapshot" } as const;
    this.cut(index + 1, replaced);
    // Entries are committed without gaps, from the second on.
    for (let i = 2; i <= Math.min(index, committed.size + 1); i++) {
      const entry = committed.get(i);
      if (i <= this.#applied && this.#held[i] === entry) continue;
      if (this.#held[i] !== entry) this.#note(this.#held[i], replaced);
      this.#held[i] = entry;
      this.#note(entry, { time, did: "received in a snapshot" });
    }
    this.#applied = index;
  }

  apply({ time, detail: { index, term, refused, revision, held } }: Event): void {
    this.#applied = Number(index);
    this.#note(this.#had.get(`${index} ${term}`), {
      time,
      ...(refused === undefined ? { did: "applied" } : { did: "refused", error: String(refused) }),
      ...(typeof revision === "number" && { revision }),
      ...(typeof held === "boolean" && { held }),
    });
  }

  /** Its entries up to `index` that nobody has committed yet. */
  *uncommitted(index: number): Generator<LogEntry> {
    for (let entry = this.#held[index]; entry && !entry.commit; entry = this.#held[entry.index - 1])
      yield entry;
  }

  #hold(entry: LogEntry): void {
    this.#held[entry.index] = entry;
    this.#had.set(`${entry.index} ${entry.term}`, entry);
  }

  #note(entry: LogEntry | undefined, step: Step): void {
    const steps = entry?.copies.get(this.#node);
    if (steps === undefined) entry?.copies.set(this.#node, [step]);
    else steps.push(step);
  }
}

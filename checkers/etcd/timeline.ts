/**
 * Sorts the responses of a history by their revisions: the write that made each revision, what was seen of the state
 * after it, and the writes of unknown outcome that may have made the others.
 */
import { listIn } from "../../core/history/group.ts";
import type { History } from "../../core/history/history.ts";
import { operationAt } from "../../core/history/operation.ts";
import { Keyspace } from "../keyspace.ts";
import type { ObservedEvent } from "../watch/signature.ts";
import { ByRevision } from "./by-revision.ts";
import { identity } from "./mismatch.ts";
import { Replies, type Role } from "./replies.ts";
import {
  type EtcdEntry,
  type EtcdOperation,
  type EtcdPut,
  type EtcdRange,
  type EtcdRangeResult,
  type EtcdRecord,
  type EtcdResult,
  type EtcdSignature,
  type EtcdTxn,
  hasChanged,
  mismatchOf,
  partsOf,
} from "./signature.ts";

type Answered = EtcdRecord & { readonly type: "ok" };
type Watching = Answered & { readonly f: "watch" };
type Transaction = EtcdRecord & { readonly f: "txn" };
type Showing = Answered & { readonly f: "range" | "txn" };

/** A part of a reply that shows an older state. */
export interface PastRead {
  readonly at: number;
  readonly record: Showing;
  readonly range: EtcdRange;
  readonly answer: EtcdRangeResult;
}

/** Something shown of a revision that no acknowledged write owns: a key was put then. */
export interface Fact {
  readonly rank: number;
  /** It was not put but deleted. */
  readonly deleted: boolean;
  /** Undefined if the response does not show it. */
  readonly entry: EtcdEntry | undefined;
  /** Whether that created it. */
  readonly created: boolean;
  readonly by: EtcdRecord;
}

export type Asking = EtcdRecord & { readonly f: "compact" | "range" };

export class Timeline {
  readonly history: History<EtcdSignature>;
  readonly keyspace: Keyspace;
  /** Of the store before the first operation. */
  readonly first: number;
  /** The greatest that is named. */
  last: number;
  /** All replies with a revision, by invocation. */
  readonly replies: Replies;
  /** For each revision, the place among the replies of the acknowledged write that made it; of several, the first. */
  readonly writes: ByRevision<number>;
  readonly pastReads: PastRead[] = [];
  /** Acknowledged grants and revocations by revision; a revocation that deleted keys made that revision. */
  readonly leases = new Map<number, EtcdRecord[]>();
  /** Writes of unknown outcome, by invocation. */
  readonly unknown: EtcdRecord[] = [];
  /** Grants and revocations of unknown outcome, by lease. */
  readonly unknownGrants = new Map<string, EtcdRecord[]>();
  readonly unknownRevokes = new Map<string, EtcdRecord[]>();
  /** Compactions, and reads at a revision that are not serializable: what may be refused because of the revision. */
  readonly asking: Asking[] = [];
  /** Keys that were put under a lease, for all that is known: by lease. */
  readonly leased = new Map<string, Set<string>>();
  readonly watches: Watching[] = [];
  /** Transactions that were refused. */
  readonly refused: Transaction[] = [];
  /** Responses that do not fit their transactions. They are not among the replies, whose results are read by kind. */
  readonly mismatches: { readonly record: Transaction; readonly mismatch: string }[] = [];

  constructor(history: History<EtcdSignature>, first: number) {
    this.history = history;
    this.first = first;
    this.last = first;
    this.replies = new Replies(history.columns, history.rows.length);
    this.writes = new ByRevision(first);
    const keys = new Set<string>();
    for (const row of history.rows) {
      const record = operationAt(history.columns, row) as unknown as EtcdRecord;
      if (record.f === "put") this.#addPut(keys, record, record.input);
      else if (record.f === "txn")
        for (const part of partsOf(record.input)) if (part.kind === "put") this.#addPut(keys, record, part);
      if (record.f === "compact" || (record.f === "range" && isAsking(record.input)))
        this.asking.push(record);
      if (record.f === "watch") {
        if (record.type === "ok") this.#addWatch(record);
      } else if (record.type === "info") this.#addUnknown(record);
      else if (record.type === "ok") this.#addReply(record, row);
      else if (record.f === "txn") this.refused.push(record);
    }
    this.keyspace = new Keyspace(keys);
  }

  #addWatch(record: Watching): void {
    this.watches.push(record);
    for (const { revision } of deliveredTo(record)) this.last = Math.max(this.last, revision);
  }

  #addUnknown(record: EtcdRecord): void {
    switch (record.f) {
      case "put":
      case "delete":
        this.unknown.push(record);
        break;
      case "txn":
        for (const { kind } of partsOf(record.input)) {
          if (kind === "range") continue;
          this.unknown.push(record);
          break;
        }
        break;
      case "revoke":
        this.unknown.push(record);
        listIn(this.unknownRevokes, record.input).push(record);
        break;
      case "grant":
        listIn(this.unknownGrants, record.input).push(record);
        break;
    }
  }

  #addPut(keys: Set<string>, { type }: EtcdRecord, { key, lease = "" }: EtcdPut): void {
    keys.add(key);
    if (lease === "" || type === "fail") return;
    const leased = this.leased.get(lease);
    if (leased === undefined) this.leased.set(lease, new Set([key]));
    else leased.add(key);
  }

  #addReply(record: Exclude<Answered, Watching>, row: number): void {
    if (record.f === "compact") {
      this.last = Math.max(this.last, record.input);
      return;
    }
    if (record.f === "txn") {
      const mismatch = mismatchOf(record.input, record.output);
      if (mismatch !== undefined) {
        this.mismatches.push({ record, mismatch });
        return;
      }
    }
    const { revision } = record.output;
    this.last = Math.max(this.last, revision);
    let role: Role = "neither";
    switch (record.f) {
      case "grant":
      case "revoke":
        listIn(this.leases, revision).push(record);
        break;
      case "put":
        role = "writes";
        break;
      case "delete":
        role = record.output.deleted > 0 ? "writes" : "observes";
        break;
      case "txn":
        role = record.output.results.some(hasChanged) ? "writes" : "observes";
        this.#addPastReads(record, record.input, record.output.succeeded, record.output.results);
        break;
      case "range":
        if ((record.input.revision ?? 0) > 0) this.#addPastRead(record, record.input, record.output);
        else role = "observes";
        break;
    }
    if (role === "writes" && this.writes.get(revision) === undefined)
      this.writes.set(revision, this.replies.length);
    this.replies.push(row, revision, role);
  }

  #addPastRead(record: Showing, range: EtcdRange, answer: EtcdRangeResult): void {
    const at = range.revision as number;
    this.last = Math.max(this.last, at);
    this.pastReads.push({ at, record, range, answer });
  }

  #addPastReads(record: Showing, txn: EtcdTxn, succeeded: boolean, results: readonly EtcdResult[]): void {
    const branch: readonly EtcdOperation[] | undefined = succeeded ? txn.success : txn.failure;
    branch?.forEach((operation, i) => {
      const result = results[i];
      if (operation.kind === "range" && result?.kind === "range" && (operation.revision ?? 0) > 0)
        this.#addPastRead(record, operation, result);
      else if (operation.kind === "txn" && result?.kind === "txn")
        this.#addPastReads(record, operation, result.succeeded, result.results);
    });
  }

  /** For each revision, what replies show of changes that no acknowledged write made. */
  facts(): ReadonlyMap<number, readonly Fact[]> {
    const facts = new Map<number, Fact[]>();
    const seen = new Set<string>();
    const add = (
      revision: number,
      key: string,
      entry: EtcdEntry | undefined,
      created: boolean,
      by: EtcdRecord,
    ) => {
      if (revision <= this.first || revision > this.last || this.writes.get(revision) !== undefined) return;
      const rank = this.keyspace.rank(key);
      const name = `${revision} ${entry === undefined ? created : identity(key, entry.value ?? null)} ${rank}`;
      if (rank < 0 || seen.has(name)) return;
      seen.add(name);
      listIn(facts, revision).push({ rank, deleted: false, entry, created, by });
    };
    const addEntry = (entry: EtcdEntry, by: EtcdRecord) => {
      const { key, modRevision, createRevision = modRevision } = entry;
      add(modRevision, key, entry, entry.createRevision === modRevision, by);
      if (createRevision !== modRevision) add(createRevision, key, undefined, true, by);
    };
    for (const record of this.watches)
      for (const { type, key, value, revision, created, version } of deliveredTo(record)) {
        const life = version > 0 ? { createRevision: created, version } : {};
        if (type === "put") addEntry({ key, value, modRevision: revision, ...life }, record);
        else if (
          revision > this.first &&
          this.writes.get(revision) === undefined &&
          this.keyspace.rank(key) >= 0
        )
          listIn(facts, revision).push({
            rank: this.keyspace.rank(key),
            deleted: true,
            entry: undefined,
            created: false,
            by: record,
          });
      }
    for (const { record } of this.replies) {
      visitEntries(record, (entry) => addEntry(entry, record));
      if (record.f !== "txn" || !record.output.succeeded) continue;
      for (const { key, end, target, operator, operand } of record.input.compare ?? [])
        if (end === undefined && operator === "=" && (target === "mod" || target === "create"))
          add(operand as number, key, undefined, target === "create", record);
    }
    return facts;
  }
}

function isAsking({ revision = 0, serializable }: EtcdRange): boolean {
  return revision > 0 && serializable !== true;
}

export function deliveredTo({ output }: Watching): readonly ObservedEvent[] {
  return output.watches.flatMap(({ responses }) => responses.flatMap(({ events }) => events));
}

/** All entries that a reply shows. */
export function visitEntries(
  record: EtcdRecord & { readonly type: "ok" },
  visit: (entry: EtcdEntry) => void,
): void {
  if (record.f === "txn") for (const result of record.output.results) visitResult(result, visit);
  else if (record.f === "range" || record.f === "put" || record.f === "delete")
    visitResult({ kind: record.f, ...record.output } as EtcdResult, visit);
}

function visitResult(result: EtcdResult, visit: (entry: EtcdEntry) => void): void {
  if (result.kind === "range") for (const entry of result.entries) visit(entry);
  else if (result.kind === "txn") for (const inner of result.results) visitResult(inner, visit);
  else if (result.kind === "delete") for (const entry of result.previous ?? []) visit(entry);
  else if (result.previous) visit(result.previous);
}

/**
 * Writes the journal of one process of a member, from what its node lets an observer see. What is durable it takes from
 * the disk, and what the others hold from their messages, so that it does not repeat a mistake of the node's.
 */
import type { JournalRecord } from "../../../protocols/raft/journal/records.ts";
import { isBehind, type Position, START } from "../../../protocols/raft/position.ts";
import type { Append } from "../node/batch.ts";
import type { Hashed, NodeObserver } from "../node/observer.ts";
import type {
  Configuration,
  Entry,
  HardState,
  Index,
  LogStorage,
  MemberId,
  Message,
  RaftCore,
  Ready,
  Term,
} from "../raft/message.ts";

/** A leader's progress is recorded once in so many batches, since asking for it is not cheap. */
const PROGRESS_INTERVAL = 64;

type State = Pick<Hashed, "hash">;
export type Start = Pick<Parameters<NodeObserver["started"]>[0], "core" | "storage" | "hard" | "applied"> & {
  readonly state: State;
};

export interface JournalOptions {
  /** The cores' `maxInflightMessages`. */
  readonly maxInflight: number;
  /** Counts the batches of all journals that have these options. */
  batches: number;
  /** `n` counts the records of a process from 0. */
  write(member: MemberId, record: JournalRecord, n: number): void;
}

export class Journal implements NodeObserver {
  readonly #member: MemberId;
  readonly #options: JournalOptions;
  #core!: RaftCore;
  #storage!: LogStorage;
  #count = 0;
  /** As last recorded. */
  #hard!: HardState;
  #configuration!: Configuration;
  #last: Position = START;
  #commit: Index = 0;
  #compacted: Index = 0;
  #led: Term = 0;
  /** For each batch that changes the log, the term or the vote and is not durable yet, the number of its last record. */
  readonly #unsynced = new Map<Append, number>();
  /** Batches that are durable once the first `end` bytes of `path` are; oldest first. */
  readonly #writing: { readonly append: Append; readonly path: string; readonly end: number }[] = [];
  /** Where its log ended when it decided on the vote of a term. The response may leave much later. */
  readonly #decided = new Map<Term, Position>();
  /** The highest index that each member has acknowledged to it in the term `#ackedIn`. */
  readonly #acked = new Map<MemberId, Index>();
  #ackedIn: Term = 0;
  /** The read indexes that its leader has sent since the last batch, by context. */
  readonly #given = new Map<number, Index>();

  constructor(member: MemberId, options: JournalOptions) {
    this.#member = member;
    this.#options = options;
  }

  get isWriting(): boolean {
    return this.#writing.length > 0;
  }

  write(record: JournalRecord): void {
    this.#options.write(this.#member, record, this.#count++);
  }

  started({ core, storage, hard, applied, state }: Start): void {
    const { firstIndex, lastIndex } = storage;
    this.#core = core;
    this.#storage = storage;
    this.#hard = hard;
    this.#configuration = core.configuration;
    this.#last = { index: lastIndex, term: storage.term(lastIndex) ?? 0 };
    this.#commit = Math.max(hard.commit, storage.snapshotMeta.index);
    this.#compacted = firstIndex - 1;
    this.write({
      kind: "start",
      member: this.#member,
      term: hard.term,
      vote: hard.vote || undefined,
      entries: lastIndex < firstIndex ? [] : storage.entries(firstIndex, lastIndex + 1, Infinity),
      baseIndex: firstIndex - 1,
      baseTerm: storage.term(firstIndex - 1) ?? 0,
      commit: this.#commit,
      applied,
      hash: state.hash(),
    });
  }

  ready({ append, readStates }: Ready): void {
    const { role, term, commit, configuration } = this.#core;
    const isDue = ++this.#options.batches % PROGRESS_INTERVAL === 0;
    if (append !== undefined) this.#handOut(append);
    if (role === "leader" && this.#led !== term) {
      this.#led = term;
      this.write({ kind: "lead", term });
    }
    if (role === "leader" && isDue) this.#recordProgress();
    if (commit !== this.#commit) this.#recordCommit();
    this.#configuration = configuration;
    for (const { context: id, index } of readStates)
      this.write({ kind: "read-index", id, index, given: this.#given.get(id) });
    if (this.#given.size > 0) this.#given.clear();
  }

  /** A leader may have stepped down by its next batch. A follower's commit waits for the batch that has its entries. */
  commitAdvanced(): void {
    const { role, term, commit } = this.#core;
    if (role === "leader" && this.#led === term && commit <= this.#last.index) this.#recordCommit();
  }

  written(append: Append, path: string, end: number): void {
    this.#writing.push({ append, path, end });
  }

  /** The disk says that the first `length` bytes of a file are durable. `synced` gets each batch that thereby is. */
  durable(path: string, length: number, synced?: (append: Append) => void): void {
    // A later file is synced only after the earlier ones were.
    const count = this.#writing.findLastIndex((each) => each.path === path && each.end <= length) + 1;
    for (const { append } of this.#writing.splice(0, count)) {
      synced?.(append);
      this.synced(append);
    }
  }

  /** A batch is durable, and so are all before it. */
  synced(append: Append): void {
    const through = this.#unsynced.get(append);
    if (through === undefined) return;
    this.#unsynced.delete(append);
    this.write({ kind: "synced", through });
    if (this.#storage.firstIndex - 1 <= this.#compacted) return;
    this.#compacted = this.#storage.firstIndex - 1;
    this.write({ kind: "compact", index: this.#compacted });
  }

  received(message: Message): void {
    const { type } = message;
    if (type === "append-response") {
      if (message.reject || message.term !== this.#core.term) return;
      if (this.#ackedIn !== message.term) this.#acked.clear();
      this.#ackedIn = message.term;
      this.#acked.set(message.from, Math.max(message.index, this.#ackedBy(message.from)));
    } else if (type === "read-index") {
      if (this.#core.role === "leader") this.write({ kind: "read", id: message.context, from: message.from });
    } else if (type === "read-index-response" && message.term >= this.#core.term)
      this.#given.getOrInsert(message.context, message.index);
  }

  sent(message: Message): void {
    const { type } = message;
    if (type === "append-response") {
      if (!message.reject)
        this.write({ kind: "ack", term: message.term, to: message.to, index: message.index });
    } else if (type === "read-index-response")
      this.write({ kind: "read-index", id: message.context, from: message.to, index: message.index });
    else if (type === "vote") {
      const { term, lastIndex, lastTerm } = message;
      this.write({ kind: "vote", term, to: this.#member, lastIndex, lastTerm });
    } else if (type === "vote-response" && !message.reject) {
      const { term, to } = message;
      const last = to === this.#member ? undefined : (this.#decided.get(term) ?? this.#last);
      this.write({ kind: "vote", term, to, lastIndex: last?.index, lastTerm: last?.term });
    }
  }

  proposed(): void {}

  commandApplied(): void {}

  applied(entry: Entry, state: State, hash: number = state.hash()): void {
    this.write({ kind: "apply", entry, hash });
  }

  restored(index: Index, state: State): void {
    this.write({ kind: "restore", index, hash: state.hash() });
  }

  configurationApplied(index: Index, after: Configuration): void {
    this.write({ kind: "configuration", index, before: this.#configuration, after });
    this.#configuration = after;
  }

  readRequested(id: number, again: boolean): void {
    this.write({ kind: "read", id, again });
  }

  acknowledged(index: Index, term: Term): void {
    this.write({ kind: "reply", index, term });
  }

  #handOut(append: Append): void {
    const { hard, snapshot, entries, afterSync } = append;
    const [count, before] = [this.#count, this.#last];
    if (hard !== undefined && (hard.term !== this.#hard.term || hard.vote !== this.#hard.vote)) {
      this.#hard = hard;
      this.write({ kind: "state", term: hard.term, vote: hard.vote || undefined });
    }
    if (snapshot !== undefined)
      this.write({ kind: "snapshot", index: snapshot.meta.index, term: snapshot.meta.term });
    if (entries.length > 0) this.write({ kind: "append", entries });
    if (this.#count > count) this.#unsynced.set(append, this.#count - 1);
    this.#last = entries.at(-1) ?? snapshot?.meta ?? before;
    // Whether a vote fell before or after the entries of its batch is not known, so the shorter log counts.
    for (const message of afterSync)
      if (message.type === "vote-response" && !message.reject)
        this.#decided.getOrInsert(message.term, isBehind(this.#last, before) ? this.#last : before);
  }

  #recordCommit(): void {
    const { term, commit: index, configuration } = this.#core;
    this.#commit = index;
    if (this.#led === term) {
      const acks: MemberId[] = [];
      for (const member of this.#acked.keys()) if (this.#ackedBy(member) >= index) acks.push(member);
      this.write({ kind: "commit", index, configuration, acks });
    } else this.write({ kind: "commit", index });
  }

  #recordProgress(): void {
    const members = this.#core.status().progress.map(({ member, match, next, inflight }) => {
      return { member, match, next, inflight, acked: this.#ackedBy(member) };
    });
    this.write({ kind: "progress", maxInflight: this.#options.maxInflight, members });
  }

  #ackedBy(member: MemberId): Index {
    return this.#ackedIn === this.#core.term ? (this.#acked.get(member) ?? 0) : 0;
  }
}

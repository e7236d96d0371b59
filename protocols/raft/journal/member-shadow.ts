/**
 * One process of a member as its journal shows it: its log, its disk, its reads, and every promise that has left the
 * member. A new process is measured by what the earlier ones promised. The checks here concern one member alone.
 */
import type { Position } from "../position.ts";
import { type LogNode, LogPath, type LogTree } from "./log-tree.ts";
import type { Entry, Index, MemberId, RecordOf, Term } from "./records.ts";
import { type EntryTerms, type Invariant, type MemberNames, Violation } from "./violation.ts";

interface Ballot {
  readonly term: Term;
  readonly vote: MemberId | undefined;
}

/** The change of record number `n`, on its way to the disk. */
interface Pending {
  readonly n: number;
  readonly nodes: readonly LogNode[];
  readonly base: LogNode | undefined;
  readonly ballot: Ballot | undefined;
}

/** A read that waits for its index. A follower's request may arrive several times, and the first counts. */
interface Read {
  readonly commit: Index;
  readonly again: boolean | undefined;
  requests: number;
}

export class MemberShadow {
  readonly id: MemberId;
  /** The log in memory. */
  readonly log: LogPath;
  /** What the disk holds. */
  readonly disk: LogPath;
  commit: Index;
  applied: Index;
  /** The last term that this process has led. */
  leading: Term | undefined;
  readonly #tree: LogTree;
  readonly #nameOf: MemberNames;
  #ballot: Ballot;
  #diskBallot: Ballot;
  /** Oldest first. */
  readonly #pending: Pending[] = [];
  /** The greatest term in which the member bound itself in a message that left it. */
  #promisedTerm: Term;
  /** Whom it promised its vote, by term; across processes. */
  #votes = new Map<Term, MemberId>();
  /** Its last acknowledgement, with the term in which it was given. */
  #acknowledged: Position | undefined;
  readonly #reads = new Map<string | number, Read>();

  constructor(start: RecordOf<"start">, tree: LogTree, nameOf: MemberNames) {
    const base = tree.base(start.baseIndex, start.baseTerm);
    this.id = start.member;
    this.#tree = tree;
    this.#nameOf = nameOf;
    this.#ballot = this.#diskBallot = { term: start.term, vote: start.vote ?? undefined };
    this.#promisedTerm = start.term;
    this.applied = start.applied ?? base.index;
    this.commit = Math.max(start.commit ?? this.applied, base.index);
    this.log = new LogPath(base);
    this.disk = new LogPath(base);
  }

  get term(): Term {
    return this.#ballot.term;
  }

  get isLeader(): boolean {
    return this.leading === this.term;
  }

  /** `what` goes on after the member's name. */
  fail(invariant: Invariant, index: Index, what: string, terms?: EntryTerms): never {
    throw new Violation(invariant, this.id, this.term, index, `${this.#nameOf(this.id)} ${what}`, terms);
  }

  /** This process follows `before`, whose journal `isWhole` or may have gone on. */
  succeed(before: MemberShadow, start: RecordOf<"start">, isWhole: boolean): void {
    const { term, vote } = this.#ballot;
    this.#promisedTerm = before.#promisedTerm;
    this.#votes = before.#votes;
    const restarts = `restarts with term ${term}, ${this.#voted(vote)}`;
    const sent = { term: this.#promisedTerm, vote: this.#votes.get(this.#promisedTerm) };
    if (takesBack(this.#ballot, sent))
      this.fail(
        "promise-survives-restart",
        0,
        `${restarts}; it had sent term ${sent.term}, ${this.#voted(sent.vote)}`,
      );
    const held = before.#diskBallot;
    if (takesBack(this.#ballot, held))
      this.fail(
        "durable-survives-restart",
        0,
        `${restarts}; its disk had term ${held.term}, ${this.#voted(held.vote)}`,
      );
    // A write under way may or may not have replaced what it was to replace.
    let last = before.disk.last.index;
    for (const { nodes, base } of before.#pending)
      last = Math.min(last, base === undefined ? (nodes[0]?.index ?? Infinity) - 1 : before.disk.base);
    // Missing records may have replaced any entry, unless it was committed, or acknowledged in what is still the term.
    const acknowledged = before.#acknowledged?.term === term ? before.#acknowledged.index : 0;
    if (!isWhole) last = Math.min(last, Math.max(before.commit, acknowledged));
    const { baseIndex, baseTerm, entries } = start;
    for (let index = Math.max(before.disk.base, baseIndex); index <= last; index++) {
      const recovered = index === baseIndex ? baseTerm : entries[index - baseIndex - 1]?.term;
      const lost = before.disk.at(index)!.term;
      if (recovered !== lost)
        this.fail(
          "durable-survives-restart",
          index,
          `restarts with ${recovered === undefined ? "nothing" : `term ${recovered}`} at index ${index}; ` +
            `its disk had held an entry of term ${lost} there`,
          { written: lost },
        );
    }
  }

  /** Takes over the log that the process has read from its disk. */
  recover({ entries }: RecordOf<"start">): void {
    const { term, vote } = this.#ballot;
    const { log, commit, applied } = this;
    if (vote !== undefined) this.#votes.set(term, vote);
    for (const entry of entries) {
      const previous = log.last;
      if (entry.index !== previous.index + 1 || entry.term < previous.term || entry.term > term)
        this.fail(
          "log-terms-monotone",
          entry.index,
          `restarts in term ${term} with index ${entry.index} of term ${entry.term} after ` +
            `index ${previous.index} of term ${previous.term}`,
        );
      log.put(this.#tree.add(this.id, previous, entry));
      this.disk.put(log.last);
    }
    if (applied > commit)
      this.fail(
        "applied-committed",
        applied,
        `starts with state of index ${applied}, its commit is ${commit}`,
      );
    if (commit > log.last.index)
      this.fail(
        "durable-survives-restart",
        commit,
        `starts with commit ${commit}, but its log ends at ${log.last.index}`,
      );
  }

  /** Its term or its vote changes. */
  change({ term, vote }: RecordOf<"state">, n: number): void {
    const [before, ballot] = [this.#ballot, { term, vote: vote ?? undefined }];
    if (term < before.term)
      this.fail("monotone-state", this.commit, `went back from term ${before.term} to term ${term}`);
    if (takesBack(ballot, before))
      this.fail(
        "vote-kept",
        this.commit,
        `${this.#voted(before.vote)} in term ${term}, and then ` +
          (ballot.vote === undefined ? "forgot that vote" : this.#voted(ballot.vote)),
      );
    this.#ballot = ballot;
    this.#pending.push({ n, nodes: [], base: undefined, ballot });
  }

  /** A committed snapshot replaces its log. */
  install(base: LogNode, n: number): void {
    if (this.isLeader)
      this.fail("leader-append-only", base.index, `leads term ${this.term} and restores a snapshot`);
    this.log.restart(base);
    this.#pending.push({ n, nodes: [], base, ballot: undefined });
  }

  append(entries: readonly Entry[], n: number): void {
    const nodes = entries.map((entry) => this.#put(entry));
    this.#pending.push({ n, nodes, base: undefined, ballot: undefined });
  }

  /** The changes up to record number `through` are durable. */
  synced(through: number): void {
    while (this.#pending.length > 0 && this.#pending[0]!.n <= through) {
      const { base, nodes, ballot } = this.#pending.shift()!;
      if (base !== undefined) this.disk.restart(base);
      for (const node of nodes) this.disk.put(node);
      if (ballot !== undefined) this.#diskBallot = ballot;
    }
  }

  /** It gives its vote, or asks for votes, in a message that leaves it. */
  promise(term: Term, vote: MemberId): void {
    const before = this.#votes.getOrInsert(term, vote);
    if (before !== vote)
      this.fail(
        "one-vote-per-term",
        0,
        `gave its vote of term ${term} to ${this.#nameOf(before)} and then to ${this.#nameOf(vote)}`,
      );
    this.#promisedTerm = Math.max(this.#promisedTerm, term);
  }

  checkAcknowledged(ack: RecordOf<"ack">): void {
    const { term, index, to } = ack;
    if (term !== this.#acknowledged?.term || index > this.#acknowledged.index) this.#acknowledged = ack;
    // When batches become durable together, an answer to the first may leave after a later leader cut the log.
    if (this.#diskBallot.term > term || this.disk.last.index >= index) return;
    this.fail(
      "acknowledge-durable",
      index,
      `${to === this.id ? "counts itself as having" : "acknowledges"} index ${index}, but its log is durable only to ${this.disk.last.index}`,
    );
  }

  /** A read arrives, and has to see `commit`. */
  read(record: RecordOf<"read">, commit: Index): void {
    this.#reads.getOrInsert(keyOf(record), { commit, again: record.again, requests: 0 }).requests++;
  }

  checkReadIndex(record: RecordOf<"read-index">): void {
    const { from, index, given = 0 } = record;
    const key = keyOf(record);
    const read = this.#reads.get(key);
    if (read === undefined) return;
    if (--read.requests === 0) this.#reads.delete(key);
    const commit = Math.max(read.commit, given);
    if (index >= commit) return;
    const did = from === undefined ? "uses" : `gives ${this.#nameOf(from)} the`;
    const arrival = read.again ? "it requested that read index again" : "the read arrived";
    const why =
      index < read.commit
        ? `index ${read.commit} was committed before ${arrival}`
        : `its leader has given it index ${given}`;
    this.fail(
      "read-linearizable",
      index,
      `${did} read index ${index}, but ${why}, so the read may miss a committed write`,
    );
  }

  compact(index: Index): void {
    this.log.compact(Math.min(index, this.commit));
    this.disk.compact(Math.min(index, this.commit));
  }

  #put(entry: Entry): LogNode {
    const { log, term, commit } = this;
    const { index } = entry;
    const previous = log.at(index - 1);
    if (previous === undefined)
      this.fail(
        "log-matching",
        index,
        `appends index ${index} to a log of indexes ${log.base} to ${log.last.index}`,
      );
    if (entry.term < previous.term || entry.term > term)
      this.fail(
        "log-terms-monotone",
        index,
        `appends an entry of term ${entry.term} after one of term ${previous.term}, in term ${term}`,
        { written: entry.term },
      );
    const node = this.#tree.add(this.id, previous, entry);
    const replaced = log.at(index);
    if (replaced === node) return node;
    if (replaced !== undefined && this.isLeader)
      this.fail("leader-append-only", index, `leads term ${term} and overwrites its own index ${index}`);
    if (replaced !== undefined && index <= commit)
      this.fail("state-machine-safety", index, `overwrites index ${index}, though its commit is ${commit}`);
    log.put(node);
    return node;
  }

  #voted(vote: MemberId | undefined): string {
    return `voted for ${vote === undefined ? "nobody" : vote === this.id ? "itself" : this.#nameOf(vote)}`;
  }
}

/** Whether `ballot` has an older term than `earlier`, or lacks its vote. */
function takesBack(ballot: Ballot, earlier: Ballot): boolean {
  return (
    ballot.term < earlier.term ||
    (ballot.term === earlier.term && earlier.vote !== undefined && earlier.vote !== ballot.vote)
  );
}

function keyOf({ id, from }: RecordOf<"read" | "read-index">): string | number {
  return from === undefined ? id : `${from} ${id}`;
}

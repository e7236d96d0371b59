/**
 * The rules of the leaders' logs and of commits. Only a request with entries is evidence of a log, since many stores
 * neither fill in nor compare the previous entry of a heartbeat.
 */
import type { NodeId } from "../history/op.ts";
import type { Breaches, Earlier, Sent } from "./breaches.ts";
import type { Elections } from "./elections.ts";
import type { Append, Entry, Position } from "./messages.ts";

/** What the leader of one term has shown. */
class Leader {
  /** The term at each index. */
  readonly log = new Map<number, number>();
  /** For each term, the last of its entries. */
  readonly ends = new Map<number, number>();
  /** For each follower, the last index that it was offered, and the last that it may have acknowledged. */
  readonly offered = new Map<NodeId, number>();
  readonly matched = new Map<NodeId, number>();
  firstOwn = Infinity;
  commit = 0;
}

/** An entry, as it was first shown. `term` is the entry's, and `leader` that of its sender. */
interface Shown extends Position {
  readonly sent: Sent;
  readonly leader: number;
}

export function described({ index, term }: Position): string {
  return `entry ${index} of term ${term}`;
}

/** Whether a log that ends at `last` is less up to date than one that has `entry`. */
export function isBehind(last: Position, entry: Position): boolean {
  return (last.term - entry.term || last.index - entry.index) < 0;
}

export function logUpTo(last: Position): string {
  return last.term === 0 ? "an empty log" : `a log up to ${described(last)}`;
}

export class Logs {
  readonly #breaches: Breaches;
  readonly #elections: Elections;
  readonly #leaders = new Map<number, Leader>();
  /** By term and index. */
  readonly #entries = new Map<number, Map<number, Entry & { readonly after: number; readonly sent: Sent }>>();
  readonly #committed = new Map<number, Shown>();
  #lastCommitted: Shown | undefined;
  /** Up to here, some leader was entitled to commit. Its successors inherit that, even if it was never announced. */
  #committable: number | undefined;

  constructor(breaches: Breaches, elections: Elections) {
    this.#breaches = breaches;
    this.#elections = elections;
  }

  /** Whether the leader of `term` is known to have an entry. A later entry of the same term proves it. */
  has(term: number, entry: Position): boolean {
    return (this.#leaders.get(term)?.ends.get(entry.term) ?? -Infinity) >= entry.index;
  }

  exists({ index, term }: Position): boolean {
    return this.#entries.get(term)?.has(index) === true;
  }

  /** Whether the leader of `term` has announced a commit of one of its own entries. */
  hasCommitted(term: number): boolean {
    const { commit, firstOwn } = this.#leader(term);
    return commit > 0 && commit >= firstOwn;
  }

  /** A node has won `term` with a log that ended at `last`. */
  elected(sent: Sent, term: number, last: Position): void {
    const entry = this.#lastCommitted;
    if (entry !== undefined && entry.leader < term && (isBehind(last, entry) || last.index < entry.index))
      this.#lost(sent, term, entry);
  }

  append(sent: Sent, to: NodeId, { term, previous, entries, commit }: Append): void {
    const leader = this.#leader(term);
    const end = entries.at(-1) ?? previous;
    // The nodes may begin with entries that count as committed.
    this.#committable ??= Math.max(0, previous.index);
    leader.offered.set(to, Math.max(leader.offered.get(to) ?? 0, end.index));
    for (const { index, term: its } of [previous, ...entries])
      leader.ends.set(its, Math.max(leader.ends.get(its) ?? index, index));
    if (entries.length > 0) this.#shows(sent, term, previous);
    for (const [i, entry] of entries.entries()) {
      this.#compare(sent, entry, (entries[i - 1] ?? previous).term);
      this.#shows(sent, term, entry);
    }
    if (commit > leader.commit) this.#commits(sent, term, commit);
  }

  /** Counts for a commit what a reply may stand for, which is at most what the follower was offered. */
  acknowledged(follower: NodeId, term: number, upTo: number): void {
    const leader = this.#leader(term);
    const { matched, offered } = leader;
    matched.set(follower, Math.max(matched.get(follower) ?? 0, Math.min(upTo, offered.get(follower) ?? 0)));
    const onMajority = this.#storedOn(leader, this.#elections.majority);
    // An entry that all nodes have is safe, whatever its term.
    const onAll = this.#storedOn(leader, this.#elections.voters.size);
    this.#committable = Math.max(
      this.#committable ?? 0,
      onAll,
      onMajority >= leader.firstOwn ? onMajority : 0,
    );
  }

  /** The last index that so many nodes have, the leader among them. */
  #storedOn({ matched }: Leader, nodes: number): number {
    return [...matched.values()].sort((a, b) => b - a)[Math.max(0, nodes - 2)] ?? 0;
  }

  #shows(sent: Sent, term: number, entry: Position): void {
    if (entry.term === 0) return;
    const leader = this.#leader(term);
    const known = leader.log.get(entry.index) ?? entry.term;
    leader.log.set(entry.index, entry.term);
    if (entry.term === term) leader.firstOwn = Math.min(leader.firstOwn, entry.index);
    const committed = this.#committed.get(entry.index);
    if (committed !== undefined && committed.term !== entry.term && committed.leader < term)
      this.#lost(sent, term, committed);
    if (known !== entry.term)
      this.#breaches.add(
        "log mismatch",
        sent,
        term,
        `${sent.node}, the leader of term ${term}, sent entry ${entry.index} with term ${known} and then with term ${entry.term}`,
      );
  }

  #compare(sent: Sent, entry: Entry, after: number): void {
    if (entry.term === 0) return;
    const ofTerm = this.#entries.get(entry.term) ?? new Map();
    const known = ofTerm.get(entry.index);
    if (known === undefined)
      return void this.#entries.set(entry.term, ofTerm.set(entry.index, { ...entry, after, sent }));
    const isOtherCommand =
      known.command !== entry.command && known.command !== undefined && entry.command !== undefined;
    const isOtherPlace = known.after !== after && known.after > 0 && after > 0;
    if (!isOtherCommand && !isOtherPlace) return;
    const earlier: Earlier = { ...known.sent, label: `sends entry ${entry.index}` };
    const before = earlier.node === sent.node ? "it had" : `${earlier.node} had`;
    const start = `${sent.node} sent ${described(entry)}`;
    if (isOtherPlace)
      this.#breaches.add(
        "log mismatch",
        sent,
        entry.term,
        `${start} after one of term ${after}, but ${before} sent it after one of term ${known.after}`,
        earlier,
      );
    else
      this.#breaches.add(
        "command mismatch",
        sent,
        entry.term,
        `${start} with another command than ${before} sent`,
        earlier,
      );
  }

  #commits(sent: Sent, term: number, commit: number): void {
    const leader = this.#leader(term);
    const { majority, voters } = this.#elections;
    if (commit > (this.#committable ?? 0) && majority > 1) {
      const start = `${sent.node} committed entry ${commit} in term ${term}`;
      const copies = 1 + [...leader.matched.values()].filter((index) => index >= commit).length;
      if (copies < majority)
        this.#breaches.add(
          "commit without a majority",
          sent,
          term,
          `${start}, when only ${copies} of ${voters.size} nodes were known to have it`,
        );
      else
        this.#breaches.add(
          "commit of an earlier term",
          sent,
          term,
          `${start}, before a majority had any entry of that term`,
        );
    }
    // A new leader's commit is far ahead of the few entries that it has shown.
    const isSparse = commit - leader.commit > leader.log.size;
    const indexes = isSparse
      ? leader.log.keys()
      : Array.from({ length: commit - leader.commit }, (_, i) => commit - i);
    for (const index of indexes) {
      const its = leader.log.get(index);
      if (its === undefined || index > commit || this.#committed.has(index)) continue;
      const entry = { index, term: its, sent, leader: term };
      this.#committed.set(index, entry);
      if (index > (this.#lastCommitted?.index ?? -1)) this.#lastCommitted = entry;
    }
    leader.commit = commit;
  }

  #lost(sent: Sent, term: number, entry: Shown): void {
    const text = `${sent.node} led term ${term} without entry ${entry.index}, which ${entry.sent.node} had committed in term ${entry.leader}`;
    this.#breaches.add("committed entry lost", sent, term, text, {
      ...entry.sent,
      label: `commits entry ${entry.index}`,
    });
  }

  #leader(term: number): Leader {
    const leader = this.#leaders.get(term) ?? new Leader();
    this.#leaders.set(term, leader);
    return leader;
  }
}

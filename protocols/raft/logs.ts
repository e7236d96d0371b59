/**
 * The rules of the leaders' logs and of commits. Only a request with entries is evidence of a log, since many stores
 * neither fill in nor compare the previous entry of a heartbeat.
 */

import { finished } from "../../core/cluster/traffic/text.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { Breach, Breaches, Doubt, Earlier, Sent } from "./breaches.ts";
import { type Append, type Entry, gainedFields } from "./messages.ts";
import { described, isBehind, type Position } from "./position.ts";
import type { Voters } from "./voters.ts";

/** What the leader of one term has shown. */
class Leader {
  /** The term at each index. */
  readonly log = new Map<number, number>();
  /** For each term, the last of its entries. */
  readonly ends = new Map<number, number>();
  /** For each follower, the last index that it was offered, and the last that it may have acknowledged. */
  readonly offered = new Map<NodeId, number>();
  readonly matched = new Map<NodeId, number>();
  /** For each follower, what it was offered before its last message that was not understood. */
  readonly unread = new Map<NodeId, { readonly index: number; readonly doubt: Doubt }>();
  node: NodeId = "";
  firstOwn = Infinity;
  commit = 0;

  /** The nodes that have the entry at an index, the leader among them. */
  holdersOf(index: number, withUnread: boolean): NodeId[] {
    const holders = [this.node];
    for (const node of this.offered.keys()) {
      const unread = withUnread ? (this.unread.get(node)?.index ?? 0) : 0;
      if (Math.max(this.matched.get(node) ?? 0, unread) >= index) holders.push(node);
    }
    return holders;
  }

  copiesOf(index: number, withUnread: boolean): number {
    return this.holdersOf(index, withUnread).length;
  }
}

/** An entry, as it was first shown. `term` is the entry's, and `leader` that of its sender. */
interface Shown extends Position {
  readonly sent: Sent;
  readonly leader: number;
}

/** A node may note something on a command as it applies it, such as its result. */
function doubtOfCommands({ parts: one }: Entry, { parts: other }: Entry): Doubt | undefined {
  const gained = gainedFields(one, other) ?? gainedFields(other, one);
  const blanks = finished(gained?.map((name) => `${JSON.stringify(name)}: 0`).join(", ") ?? "");
  return (
    gained && {
      why: "a command was sent with and without some fields",
      remedy: `fields: { command: ({ command }) => ({ ...command, ${blanks} }) } in protocol`,
    }
  );
}

export class Logs {
  readonly #breaches: Breaches;
  readonly #voters: Voters;
  readonly #leaders = new Map<number, Leader>();
  /** By term and index. */
  readonly #entries = new Map<number, Map<number, Entry & { readonly after: number; readonly sent: Sent }>>();
  readonly #committed = new Map<number, Shown>();
  #lastCommitted: Shown | undefined;
  /** The highest commit that was announced, or else the entries that the nodes began with, which may count as committed. */
  #announced: number | undefined;

  constructor(breaches: Breaches, voters: Voters) {
    this.#breaches = breaches;
    this.#voters = voters;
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
    if (last.index > 0) this.#announced ??= last.index;
    if (entry !== undefined && entry.leader < term && (isBehind(last, entry) || last.index < entry.index))
      this.#lost(sent, term, entry);
  }

  append(sent: Sent, to: NodeId, { term, previous, entries, commit }: Append): void {
    const leader = this.#leader(term);
    leader.node = sent.node;
    const end = entries.at(-1) ?? previous;
    if (end.index > 0 || entries.length > 0) this.#announced ??= Math.max(0, previous.index);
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
    const { matched, offered } = this.#leader(term);
    matched.set(follower, Math.max(matched.get(follower) ?? 0, Math.min(upTo, offered.get(follower) ?? 0)));
  }

  /** The follower has sent the leader of `term` something that may be an acknowledgement. */
  mayHaveAcknowledged(follower: NodeId, term: number, doubt: Doubt): void {
    const { unread, offered } = this.#leader(term);
    unread.set(follower, { index: offered.get(follower) ?? 0, doubt });
  }

  /**
   * The largest quorum with which some leader was entitled to commit an index. Its successors inherit that, even if it was
   * never announced. An entry that all nodes have is safe, whatever its term.
   */
  #quorumFor(index: number, withUnread: boolean): number {
    let most = 1;
    for (const leader of this.#leaders.values()) {
      const copies = leader.copiesOf(index, withUnread);
      const isOnAll = copies >= this.#voters.size;
      most = Math.max(
        most,
        isOnAll || index >= leader.firstOwn ? copies : leader.copiesOf(leader.firstOwn, withUnread),
      );
    }
    return most;
  }

  #checkQuorum(sent: Sent, term: number, commit: number): void {
    const { majority, size } = this.#voters;
    if (this.#quorumFor(commit, false) >= majority) return;
    const most = this.#quorumFor(commit, true);
    const unread = [...this.#leaders.values()]
      .flatMap((leader) => [...leader.unread.values()])
      .findLast(({ index }) => index >= commit);
    const holders = [...this.#leaders.values()]
      .map((leader) => leader.holdersOf(commit, true))
      .filter(({ length }) => length > 1);
    if (most < majority && !this.#breaches.isOver) this.#voters.sufficed([sent.node, ...holders.flat()]);
    const copies = this.#leader(term).copiesOf(commit, false);
    const [name, when]: [Breach, string] =
      copies < majority
        ? ["commit without a majority", `when only ${copies} of ${size} nodes were known to have it`]
        : ["commit of an earlier term", "before a majority had any entry of that term"];
    this.#breaches.add(
      name,
      { ...sent, index: commit },
      term,
      `${sent.node} committed entry ${commit} in term ${term}, ${when}`,
      undefined,
      () => (most < majority ? this.#voters.doubtOf(most, "commit") : unread?.doubt),
    );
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
        { ...sent, index: entry.index },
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
        { ...sent, index: entry.index },
        entry.term,
        `${start} after one of term ${after}, but ${before} sent it after one of term ${known.after}`,
        earlier,
      );
    else
      this.#breaches.add(
        "command mismatch",
        { ...sent, index: entry.index },
        entry.term,
        `${start} with another command than ${before} sent`,
        earlier,
        () => doubtOfCommands(known, entry),
      );
  }

  #commits(sent: Sent, term: number, commit: number): void {
    const leader = this.#leader(term);
    if (commit > (this.#announced ?? commit)) this.#checkQuorum(sent, term, commit);
    this.#announced = Math.max(this.#announced ?? 0, commit);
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
    this.#breaches.add("committed entry lost", { ...sent, index: entry.index }, term, text, {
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

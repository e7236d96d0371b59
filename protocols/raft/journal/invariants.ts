/**
 * What must hold across all members of a cluster, whatever crashed, was lost or came late, by the records of their
 * journals. The statements themselves are the docstrings of `Invariant` in violation.ts.
 *
 * The records of one process must come in order, from its start and without a gap, but they may end anywhere. Journals
 * may be interleaved in any way, and whole processes may be missing. So a violation is a step that is wrong by the
 * member's own earlier records, or two records that contradict each other, whichever comes first.
 *
 * The simulator hands over every record at the moment in which it is made, and says so by `isOmniscient`. The same rules
 * then go by all that has happened so far, where they otherwise go by what has reached the member.
 *
 * A broken invariant throws a `Violation`, and the checker is of no use afterwards.
 */
import { isBehind, type Position } from "../position.ts";
import { type LogNode, type LogPath, LogTree, sameEntry } from "./log-tree.ts";
import { MemberShadow } from "./member-shadow.ts";
import { describeConfiguration, describeMembers, disjointQuorum, isMajority } from "./quorum-overlap.ts";
import type { Configuration, Entry, Index, JournalRecord, MemberId, RecordOf, Term } from "./records.ts";
import { type MemberNames, numbered } from "./violation.ts";

/** Beyond this many members the quorums of two configurations are not compared: it takes 2^n steps. */
const MOST_COMPARED = 16;
/** The past is forgotten in strides, since all members must be asked. */
const PRUNE_STRIDE = 1024;

interface Leader {
  readonly shadow: MemberShadow;
  /** Where its log ended at its election. All later entries are of its own term. */
  readonly inherited: Index;
  /** Its log at its election, until that is pruned. */
  log: LogPath | undefined;
}

/** What the journals have shown of one term. */
class TermFacts {
  leader: Leader | undefined;
  /** The last entry that a member in this term took for committed. */
  committed: LogNode | undefined;
  /** For each candidate, the end of its log. */
  readonly claims = new Map<MemberId, Position>();
  readonly votes: { readonly voter: MemberShadow; readonly to: MemberId; readonly last: Position }[] = [];
  /** Acknowledged entries of earlier terms, which wait for the leader's record. */
  readonly acks: { readonly shadow: MemberShadow; readonly entry: LogNode }[] = [];
}

export class RaftInvariants {
  readonly #isOmniscient: boolean;
  readonly #nameOf: MemberNames;
  readonly #members = new Map<MemberId, MemberShadow>();
  /** Wiped after their removal was committed; nobody returns under an identity that was removed. */
  readonly #removed = new Map<MemberId, MemberShadow>();
  readonly #tree: LogTree;
  /** The one history, as far as the journals have shown it. */
  readonly #committed = new Map<Index, LogNode>();
  #commit: Index = 0;
  readonly #terms = new Map<Term, TermFacts>();
  #lastLed: Term = 0;
  /** Configurations by the index that brought them. */
  readonly #configurations = new Map<Index, { readonly after: Configuration; readonly by: MemberId }>();
  #lastChange: Index = 0;
  #pruned: Index = 0;
  #hasStepped = false;

  constructor(options: { readonly isOmniscient: boolean; readonly nameOf?: MemberNames }) {
    this.#isOmniscient = options.isOmniscient;
    this.#nameOf = options.nameOf ?? numbered;
    this.#tree = new LogTree(this.#nameOf);
  }

  /** The highest index that any member has committed. */
  get commit(): Index {
    return this.#commit;
  }

  /** `n` is the record's number in the journal of its process. */
  add(member: MemberId, record: JournalRecord, n: number): void {
    if (record.kind === "start") {
      this.#start(record);
      return;
    }
    const shadow = this.#members.get(member);
    if (shadow === undefined) throw new Error(`${this.#nameOf(member)} was never started`);
    this.#hasStepped = true;
    const { kind } = record;
    if (kind === "append") this.#append(shadow, record, n);
    else if (kind === "synced") shadow.synced(record.through ?? n);
    else if (kind === "ack") this.#acknowledge(shadow, record);
    else if (kind === "commit") this.#advanceCommit(shadow, record);
    else if (kind === "apply") this.#apply(shadow, record);
    else if (kind === "reply") this.#reply(shadow, record);
    // What a follower asks is compared with the cluster's commit at the follower.
    else if (kind === "read")
      shadow.read(record, record.from === undefined ? this.#knownCommit(shadow) : shadow.commit);
    else if (kind === "read-index") shadow.checkReadIndex(record);
    else if (kind === "state") shadow.change(record, n);
    else if (kind === "vote") this.#vote(shadow, record);
    else if (kind === "lead") this.#lead(shadow, record.term);
    else if (kind === "snapshot") this.#install(shadow, record, n);
    else if (kind === "restore") this.#restore(shadow, record);
    else if (kind === "compact") this.#compact(shadow, record.index);
    else if (kind === "configuration") this.#configure(shadow, record);
    else if (kind === "progress") this.#checkProgress(shadow, record);
  }

  /**
   * The member and its disk are gone on purpose: it may come back with nothing. A leader that has not applied its
   * removal yet may still count what it had stored. That harms nobody: the removal is committed, so no quorum that
   * decides anything later needs that disk.
   */
  wiped(member: MemberId): void {
    const shadow = this.#members.get(member);
    this.#members.delete(member);
    const current = this.#configurations.get(this.#lastChange)?.after;
    if (shadow !== undefined && current !== undefined && !isVoter(member, current))
      this.#removed.set(member, shadow);
  }

  /** An index that was committed before the member's present step. */
  #knownCommit(shadow: MemberShadow): Index {
    return this.#isOmniscient ? this.#commit : shadow.commit;
  }

  /** Whether `leader` may count the entry as durable on a member. */
  #isDurableOn(member: MemberId, entry: LogNode, leader: MemberShadow, isAcknowledged: boolean): boolean {
    if (!this.#isOmniscient && member !== leader.id) return isAcknowledged;
    return (this.#members.get(member) ?? this.#removed.get(member))?.disk.holds(entry) === true;
  }

  #factsOf(term: Term): TermFacts {
    return this.#terms.getOrInsertComputed(term, () => new TermFacts());
  }

  #start(record: RecordOf<"start">): void {
    const shadow = new MemberShadow(record, this.#tree, this.#nameOf);
    const before = this.#members.get(shadow.id);
    if (before !== undefined) shadow.succeed(before, record, this.#isOmniscient);
    shadow.recover(record);
    this.#members.set(shadow.id, shadow);
    // Before the first step, the logs that a cluster starts from are the history so far.
    if (this.#isOmniscient && this.#hasStepped && shadow.commit > this.#commit)
      shadow.fail(
        "state-machine-safety",
        shadow.commit,
        `restarts with commit ${shadow.commit}, but nothing after ${this.#commit} was ever committed`,
      );
    this.#settle(shadow, shadow.commit);
    this.#compareState(shadow, record.hash, "restarts from a snapshot of");
  }

  #compact(shadow: MemberShadow, index: Index): void {
    shadow.compact(index);
    // A journal that has not been read yet may be about any part of the past.
    if (!this.#isOmniscient) return;
    let lowest = this.#commit;
    for (const each of this.#members.values())
      lowest = Math.min(lowest, each.log.base, each.disk.base, each.applied);
    if (lowest < this.#pruned + PRUNE_STRIDE) return;
    for (; this.#pruned < lowest; this.#pruned++) this.#committed.delete(this.#pruned);
    this.#tree.prune(lowest);
    for (const facts of this.#terms.values()) {
      if (facts.committed !== undefined && facts.committed.index < lowest) facts.committed = undefined;
      if (facts.leader !== undefined && facts.leader.inherited < lowest) facts.leader.log = undefined;
    }
  }

  // Elections

  #vote(shadow: MemberShadow, { term, to, lastIndex, lastTerm }: RecordOf<"vote">): void {
    shadow.promise(term, to);
    // Entries of the term itself have come from the elected leader, so the vote is a repetition.
    if (lastIndex === undefined || lastTerm === undefined || lastTerm >= term) return;
    const { claims, votes } = this.#factsOf(term);
    const last = { index: lastIndex, term: lastTerm };
    if (to === shadow.id) claims.set(to, last);
    else votes.push({ voter: shadow, to, last });
    const claim = claims.get(to);
    const wrong = claim && votes.find((vote) => vote.to === to && isBehind(claim, vote.last));
    wrong?.voter.fail(
      "vote-up-to-date",
      wrong.last.index,
      `votes in term ${term} for ${this.#nameOf(to)}, whose log ends at index ${claim?.index} of term ${claim?.term}; ` +
        `its own has index ${wrong.last.index} of term ${wrong.last.term}`,
    );
  }

  #lead(shadow: MemberShadow, term: Term): void {
    const facts = this.#factsOf(term);
    const other = facts.leader?.shadow;
    if (other !== undefined && other !== shadow)
      shadow.fail(
        "election-safety",
        0,
        other.id === shadow.id
          ? `leads term ${term} once more after a restart`
          : `leads term ${term}, which ${this.#nameOf(other.id)} has led, too`,
      );
    let inherited = shadow.log.last.index;
    while (shadow.log.at(inherited)?.term === term) inherited--;
    const leader = { shadow, inherited, log: shadow.log.copy() };
    facts.leader = leader;
    shadow.leading = term;
    this.#lastLed = Math.max(this.#lastLed, term);
    // A later leader, of whom this one has not heard yet, may have committed more, also entries of earlier terms.
    let newest: readonly [Term, LogNode] | undefined;
    for (const [earlier, { committed }] of this.#terms)
      if (earlier < term && committed !== undefined && committed.index > (newest?.[1].index ?? 0))
        newest = [earlier, committed];
    if (newest !== undefined) this.#checkComplete(term, leader, ...newest);
    for (const ack of facts.acks.splice(0)) this.#checkMatching(term, leader, ack.shadow, ack.entry);
    this.#checkChanges(shadow, inherited + 1);
  }

  #checkComplete(term: Term, { shadow, log }: Leader, committedIn: Term, entry: LogNode): void {
    if (log?.holds(entry) === false)
      shadow.fail(
        "leader-completeness",
        entry.index,
        `leads term ${term} without index ${entry.index} of term ${entry.term}, which was committed in term ${committedIn}`,
      );
  }

  // Replication

  #append(shadow: MemberShadow, { entries }: RecordOf<"append">, n: number): void {
    shadow.append(entries, n);
    if (shadow.isLeader && entries[0] !== undefined) this.#checkChanges(shadow, entries[0].index);
  }

  #acknowledge(shadow: MemberShadow, ack: RecordOf<"ack">): void {
    const { term, index } = ack;
    shadow.checkAcknowledged(ack);
    const entry = shadow.disk.at(index);
    // In a later term, its log may have changed. An entry of the term itself can only be the leader's.
    if (shadow.term !== term || entry === undefined || entry.term === term) return;
    const { leader, acks } = this.#factsOf(term);
    if (leader === undefined) acks.push({ shadow, entry });
    else this.#checkMatching(term, leader, shadow, entry);
  }

  #checkMatching(term: Term, leader: Leader, shadow: MemberShadow, { index, term: written }: LogNode): void {
    const theirs = index > leader.inherited ? term : (leader.log?.at(index)?.term ?? written);
    if (theirs === written) return;
    const has = index > leader.shadow.log.last.index ? "none" : `one of term ${theirs}`;
    shadow.fail(
      "acknowledge-matching",
      index,
      `acknowledges index ${index} in term ${term}, where it has an entry of term ${written} and its leader, ` +
        `${this.#nameOf(leader.shadow.id)}, has ${has}`,
      { written },
    );
  }

  #advanceCommit(shadow: MemberShadow, record: RecordOf<"commit">): void {
    const { index } = record;
    const { term, log } = shadow;
    if (index === shadow.commit) return;
    if (index < shadow.commit)
      shadow.fail("monotone-state", index, `moved its commit back from ${shadow.commit} to ${index}`);
    const tip = log.at(index);
    if (tip === undefined)
      shadow.fail(
        "state-machine-safety",
        index,
        `commits index ${index}, but its log ends at ${log.last.index}`,
      );
    const known = this.#knownCommit(shadow);
    this.#settle(shadow, index);
    shadow.commit = index;
    if (index > known && shadow.isLeader) this.#checkQuorum(shadow, tip, record);
    else if (index > known && this.#isOmniscient)
      shadow.fail(
        "commit-durable",
        index,
        `commits index ${index} as follower, but no leader has committed beyond ${known}`,
      );
    const facts = this.#factsOf(term);
    if (index <= (facts.committed?.index ?? 0)) return;
    facts.committed = tip;
    if (term >= this.#lastLed) return;
    for (const [later, { leader }] of this.#terms)
      if (later > term && leader !== undefined) this.#checkComplete(later, leader, term, tip);
  }

  /** The member's log up to `index` is the one history. */
  #settle(shadow: MemberShadow, index: Index): void {
    this.#commit = Math.max(this.#commit, index);
    for (let at = index; at >= Math.max(shadow.log.base, this.#pruned); at--) {
      const [own, committed] = [shadow.log.at(at)!, this.#committed.get(at)];
      if (committed === own) return;
      if (committed !== undefined)
        shadow.fail(
          "state-machine-safety",
          at,
          `commits an entry of term ${own.term} at index ${at}, where one of term ${committed.term} was committed before`,
          { written: own.term, committed: committed.term },
        );
      this.#committed.set(at, own);
    }
  }

  #checkQuorum(leader: MemberShadow, tip: LogNode, { configuration, acks }: RecordOf<"commit">): void {
    const { index, term } = tip;
    if (term !== leader.term)
      leader.fail(
        "commit-own-term",
        index,
        `leads term ${leader.term} and commits index ${index}, which is of term ${term}`,
        { written: term },
      );
    if (configuration === undefined || acks === undefined) return;
    const holds = (member: MemberId): boolean =>
      this.#isDurableOn(member, tip, leader, acks.includes(member));
    if (isMajority(configuration.voters, holds) && isMajority(configuration.votersOutgoing, holds)) return;
    const holders = [...new Set([...this.#members.keys(), ...acks])]
      .filter(holds)
      .map((member) => `${isVoter(member, configuration) ? "" : "non-voter "}${this.#nameOf(member)}`);
    leader.fail(
      "commit-durable",
      index,
      `commits index ${index} in term ${term}, which ${this.#isOmniscient ? "is" : "it knows to be"} durable on ` +
        `${holders.length === 0 ? "no disk" : `${holders.join(" and ")} only`}, ` +
        `while its configuration is ${describeConfiguration(configuration, this.#nameOf)}`,
    );
  }

  #checkProgress(leader: MemberShadow, { members, maxInflight }: RecordOf<"progress">): void {
    for (const { member, match, next, inflight, acked } of members) {
      if (inflight > maxInflight)
        leader.fail(
          "inflight-limit",
          match,
          `has ${inflight} appends in flight to ${this.#nameOf(member)}; the limit is ${maxInflight}`,
        );
      const isOwn = member === leader.id;
      const counted = `counts ${isOwn ? "itself" : this.#nameOf(member)} as having entry ${match}`;
      if (match >= next)
        leader.fail("match-durable", match, `${counted}, and yet would send it entry ${next} next`);
      const [entry, follower] = [leader.log.at(match), this.#members.get(member)];
      const seesDisk = isOwn || this.#isOmniscient;
      // In a later term, the follower's log may have changed.
      if (entry === undefined || (seesDisk && follower?.term !== leader.term)) continue;
      if (this.#isDurableOn(member, entry, leader, acked >= match)) continue;
      const truth = seesDisk
        ? `${isOwn ? "its own disk" : "the disk there"} ends at entry ${follower?.disk.last.index}`
        : `has its acknowledgement only up to entry ${acked}`;
      leader.fail("match-durable", match, `${counted}, but ${truth}`);
    }
  }

  // Applying

  #install(shadow: MemberShadow, { index, term }: RecordOf<"snapshot">, n: number): void {
    if ((this.#isOmniscient && index > this.#commit) || (this.#committed.get(index)?.term ?? term) !== term)
      shadow.fail(
        "state-machine-safety",
        index,
        `restores a snapshot of index ${index}, term ${term}, which was never committed`,
      );
    shadow.install(this.#tree.base(index, term), n);
    this.#settle(shadow, index);
  }

  #restore(shadow: MemberShadow, { index, hash }: RecordOf<"restore">): void {
    shadow.applied = index;
    this.#compareState(shadow, hash, "has installed a snapshot that ends at");
  }

  #apply(shadow: MemberShadow, { entry, hash }: RecordOf<"apply">): void {
    const { index, term } = entry;
    if (index !== shadow.applied + 1 || index > shadow.commit)
      shadow.fail(
        "applied-committed",
        index,
        `is to apply index ${index} after ${shadow.applied}; its commit is ${shadow.commit}`,
      );
    const committed = this.#committed.get(index);
    if (committed?.entry !== undefined && !sameEntry(committed.entry, entry))
      shadow.fail(
        "state-machine-safety",
        index,
        `is to apply an entry of term ${term} at index ${index}, not the committed one of term ${committed.term}`,
        { written: term, committed: committed.term },
      );
    shadow.applied = index;
    this.#compareState(shadow, hash, "has applied");
  }

  /** `did` is how the member came to its state: it goes before the index. */
  #compareState(shadow: MemberShadow, hash: string | number | undefined, did: string): void {
    const committed = this.#committed.get(shadow.applied);
    if (committed === undefined || hash === undefined) return;
    if (committed.stateHash === undefined) {
      committed.stateHash = hash;
      committed.stateHashBy = shadow.id;
    } else if (committed.stateHash !== hash)
      shadow.fail(
        "equal-state",
        committed.index,
        `${did} index ${committed.index}, and its state differs from ` +
          `${committed.stateHashBy === shadow.id ? "its earlier one" : `${this.#nameOf(committed.stateHashBy)}'s`} at that index`,
      );
  }

  #reply(shadow: MemberShadow, { index, term }: RecordOf<"reply">): void {
    const [commit, committed] = [this.#knownCommit(shadow), this.#committed.get(index)?.term ?? term];
    if (index > commit)
      shadow.fail(
        "acknowledged-committed",
        index,
        `acknowledged the write at index ${index}, but the commit is ${commit}`,
      );
    if (committed !== term)
      shadow.fail(
        "acknowledged-committed",
        index,
        `acknowledged a write of term ${term} at index ${index}, where term ${committed} was committed`,
      );
  }

  // Configurations

  /** Checks a leader's entries from `first` on. The commit may have moved since they were appended, which is lenient. */
  #checkChanges(leader: MemberShadow, first: Index): void {
    const { log, term, commit } = leader;
    for (let index = first; index <= log.last.index; index++) {
      const entry = log.at(index)?.entry;
      if (!isChange(entry) || entry?.term !== term) continue;
      const fail = (before: string): never =>
        leader.fail(
          "one-change-at-a-time",
          index,
          `appends a change of configuration at index ${index} in term ${term}, before ${before} is committed`,
        );
      if (log.at(commit)?.term !== term) fail("any entry of that term");
      for (let earlier = commit + 1; earlier < index; earlier++)
        if (isChange(log.at(earlier)?.entry)) fail(`the one at index ${earlier}`);
    }
  }

  #configure(shadow: MemberShadow, { index, before, after }: RecordOf<"configuration">): void {
    const describe = (configuration: Configuration): string =>
      describeConfiguration(configuration, this.#nameOf);
    const known = this.#configurations.get(index);
    if (known !== undefined && describeConfiguration(known.after) === describeConfiguration(after)) return;
    if (known !== undefined)
      shadow.fail(
        "equal-configuration",
        index,
        `has configuration ${describe(after)} at index ${index}, ${this.#nameOf(known.by)} had ${describe(known.after)} there`,
      );
    this.#configurations.set(index, { after, by: shadow.id });
    this.#lastChange = Math.max(this.#lastChange, index);
    const most = Math.max(before.voters.length, after.voters.length);
    const split = before.voters.length > 0 && 2 * most <= MOST_COMPARED && disjointQuorum(before, after);
    if (split)
      shadow.fail(
        "quorums-intersect",
        index,
        `goes from ${describe(before)} to ${describe(after)} at index ${index}: ` +
          `${describeMembers(split, this.#nameOf)} could decide in the one, and the others in the other`,
      );
  }
}

function isChange(entry: Entry | undefined): boolean {
  return entry?.kind === "config";
}

function isVoter(member: MemberId, { voters, votersOutgoing }: Configuration): boolean {
  return voters.includes(member) || votersOutgoing.includes(member);
}

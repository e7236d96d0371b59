/**
 * Writes down what goes on inside members and shows in no message: what their disks hold, what they know after a restart
 * or a snapshot, and whom they take for members. For reports; nothing is checked here.
 */
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import type { Hashed, NodeObserver } from "../node/observer.ts";
import type { Configuration, Index, MemberId, Message, Ready } from "../raft/message.ts";

type Append = NonNullable<Ready["append"]>;
type Detail = { readonly [field: string]: Json };

/** Leases of a state beyond which they are not listed: nobody reads them all. */
const MOST_LEASES = 20;

export class Chronicle {
  readonly #now: () => Nanos;
  readonly #report: (event: ClusterEvent) => void;
  /** By member, whom the last snapshot that it was sent names. */
  readonly #sent = new Map<MemberId, Configuration>();

  constructor(now: () => Nanos, report: (event: ClusterEvent) => void) {
    this.#now = now;
    this.#report = report;
  }

  /** A member has read its disk, and goes on from there. */
  recovered(
    node: NodeId,
    { storage, hard, applied, state, incarnation, tornBytes }: Parameters<NodeObserver["started"]>[0],
  ): void {
    const { term, vote } = hard;
    const last = storage.lastIndex;
    this.note(node, "recovered", {
      last,
      term,
      vote,
      snapshot: applied,
      incarnation,
      torn: tornBytes,
      ...summary(state),
    });
  }

  /** Of what a member sends, its votes: they bind it, also if they are still in progress when the run ends. */
  sent(node: NodeId, message: Message, nameOf: (member: MemberId) => string): void {
    const isOwn = message.type === "vote";
    const isGiven = message.type === "vote-response" && !message.reject && message.to !== message.from;
    const claim = isOwn && { lastIndex: message.lastIndex, lastTerm: message.lastTerm };
    if (isOwn || isGiven)
      this.note(node, "vote-sent", { term: message.term, to: nameOf(message.to), isOwn, ...claim });
  }

  /** Raft allows reads to be served once the member has applied the log so far. */
  readsAllowed(node: NodeId, { readStates }: Ready): void {
    for (const { index } of readStates) this.note(node, "read-allowed", { index });
  }

  /** An append is with the disk, but not durable yet; or, if `isEmpty`, it is said to be though no byte was written. */
  written(node: NodeId, member: MemberId, append: Append, isEmpty = false): void {
    if (append.snapshot !== undefined) this.#sent.set(member, append.snapshot.meta.configuration);
    this.#append(node, isEmpty ? "not-written" : "written", append);
  }

  /** An append has become durable. */
  synced(node: NodeId, append: Append): void {
    this.#append(node, "synced", append);
  }

  /** A member's state was replaced by that of a snapshot, and `configuration` is what it goes by now. */
  installed(
    node: NodeId,
    member: MemberId,
    installed: { readonly index: Index; readonly configuration: Configuration; readonly state: Hashed },
    nameOf: (member: MemberId) => string,
  ): void {
    const { index, configuration, state } = installed;
    const sent = this.#sent.get(member);
    this.note(node, "installed", {
      index,
      members: named(configuration, nameOf),
      ...(sent === undefined ? {} : { sent: named(sent, nameOf) }),
      ...summary(state),
    });
  }

  /** An append that only moves the commit position holds nothing that could be missed. */
  #append(node: NodeId, kind: string, { entries, hard, mustSync }: Append): void {
    const [first, last] = [entries[0], entries.at(-1)];
    if (!mustSync) return;
    this.note(node, kind, {
      ...(first === undefined || last === undefined
        ? {}
        : { first: first.index, last: last.index, of: last.term }),
      ...(hard === undefined ? {} : { term: hard.term, vote: hard.vote }),
    });
  }

  /** Something has happened on a node, now. */
  note(node: NodeId, kind: string, detail: Detail): void {
    this.#report({ time: this.#now(), node, kind, detail });
  }
}

/** Its revision, a digest of its users and permissions, and the keys on each lease. */
function summary(state: Hashed): Detail {
  const always = { revision: state.revision, users: state.digests().users };
  const ids = state.leaseIds();
  if (ids.length > MOST_LEASES) return always;
  return { ...always, leases: Object.fromEntries(ids.map((id) => [id, [...(state.lease(id)?.keys ?? [])]])) };
}

/** By their nodes. */
function named({ voters, learners }: Configuration, nameOf: (member: MemberId) => string): Json {
  return [...voters.map(nameOf), ...learners.map((member) => `${nameOf(member)} as a learner`)];
}

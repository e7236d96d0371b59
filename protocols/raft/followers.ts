/** The rules of what followers have acknowledged. A node has to keep an entry until a later leader may have replaced it. */

import { finished } from "../../core/cluster/traffic/text.ts";
import type { NodeId } from "../../core/history/op.ts";
import type { Breaches, Doubt, Earlier, Sent } from "./breaches.ts";
import type { Logs } from "./logs.ts";
import { type Append, endOf, type Reply } from "./messages.ts";
import { described, isBehind, logUpTo, type Position } from "./position.ts";

/** The last entry that a node has acknowledged, to the leader of the term `leader`. */
export interface Held {
  readonly entry: Position;
  readonly leader: number;
  readonly sent: Earlier;
  /** It binds the node while the node's own count is the same. */
  readonly replacements: number;
  /** Set if the reply may have meant only the entries up to here. */
  readonly limit: Reply["limit"];
}

interface Refusal {
  readonly sent: Sent;
  readonly request: Append;
  readonly held: Held;
  /** Whether it says that the entry is missing. A safe follower may also decline for no reason, as when it is busy. */
  readonly isConflict: boolean;
}

const DECLINED: Doubt = {
  why: "a follower refused entries after one that it had acknowledged",
  remedy: "fields: { conflict: () => true } in protocol, or () => false if it may be busy",
};

class Follower {
  held: Held | undefined;
  /** How often a leader may have replaced what it held. */
  replacements = 0;
  /** The highest term of the appends that were sent to it. They may arrive at any later time. */
  offered = 0;
  /** A refusal of an entry that it holds. It counts once the node accepts an earlier entry. */
  refusal: Refusal | undefined;
  mayRefuse = false;
  /** The highest commit that it was sent, and the two requests that reach furthest. They bound what it has compacted. */
  commit = 0;
  furthest: Append[] = [];
}

export class Followers {
  readonly #breaches: Breaches;
  readonly #logs: Logs;
  readonly #nodes = new Map<NodeId, Follower>();

  constructor(breaches: Breaches, logs: Logs) {
    this.#breaches = breaches;
    this.#logs = logs;
  }

  heldBy(node: NodeId): Held | undefined {
    return this.#of(node).held;
  }

  /** The node may refuse entries for a reason that is not Raft's, such as a full disk. */
  mayRefuse(node: NodeId): void {
    this.#of(node).mayRefuse = true;
  }

  offered(node: NodeId, request: Append): void {
    const follower = this.#of(node);
    const { held, furthest } = follower;
    const { term, commit } = request;
    follower.commit = Math.max(follower.commit, commit);
    follower.furthest = [...furthest, request].sort((a, b) => endOf(b) - endOf(a)).slice(0, 2);
    follower.offered = Math.max(follower.offered, term);
    if (held !== undefined && term > held.leader && !this.#logs.has(term, held.entry)) this.release(node);
  }

  /** The node's log may be replaced, as by a snapshot. */
  release(node: NodeId): void {
    const follower = this.#of(node);
    follower.held = undefined;
    follower.replacements++;
  }

  /** Returns whether the node has surely saved an entry of the request. */
  accepts(sent: Sent, request: Append, reply: Reply, askedAt: number): boolean {
    const { term, previous, entries } = request;
    const follower = this.#of(sent.node);
    const { refusal, held, replacements } = follower;
    if (entries.length === 0) return false;
    if (refusal?.request.term === term && refusal.sent.time < askedAt) {
      const { index } = refusal.request.previous;
      if (previous.index < index && refusal.held.replacements === replacements && !follower.mayRefuse) {
        const text = `${acknowledged(refusal.held)}, but told the leader of term ${term} that it lacks entry ${index}`;
        const doubt = doubtOf(refusal.held, index) ?? (refusal.isConflict ? undefined : DECLINED);
        this.#breaches.add(
          "acknowledged entry lost",
          { ...refusal.sent, index },
          term,
          text,
          refusal.held.sent,
          () => doubt,
        );
      }
      follower.refusal = undefined;
    }
    const entry = entries.findLast(({ index }) => index <= (reply.matchIndex ?? index));
    const { matchIndex = 0 } = reply;
    if (
      matchIndex > 0 &&
      matchIndex <= entries.length &&
      matchIndex < Math.min(previous.index, request.commit)
    )
      for (const name of ["acknowledged entry lost", "vote for a stale log"] as const)
        this.#breaches.doubt(name, {
          why: "matchIndex looks like a count of entries, and not like an index",
        });
    if (entry === undefined) return false;
    const limit = reply.matchIndex === undefined ? reply.limit : undefined;
    if (entry.term > 0 && term >= follower.offered && (!held || isBehind(held.entry, entry))) {
      const label = `acknowledges entry ${entry.index}`;
      follower.held = { entry, leader: term, replacements, limit, sent: { ...sent, label } };
    }
    return (limit?.index ?? Infinity) > previous.index;
  }

  /** `held` is what the node held when the request was sent, since requests may overtake each other. */
  refuses(sent: Sent, request: Append, reply: Reply, held: Held | undefined): void {
    const follower = this.#of(sent.node);
    const { term, previous } = request;
    if (held === undefined || term < held.leader || follower.refusal?.request.term === term) return;
    if (reply.isConflict === false) return;
    const isConflict = reply.isConflict ?? (reply.lastIndex ?? Infinity) < previous.index;
    // A node may refuse a request that lies wholly within its snapshot.
    const other = follower.furthest.find((each) => each !== request);
    const compacted = Math.min(follower.commit, other ? endOf(other) : 0);
    if (previous.index < compacted && endOf(request) <= compacted) return;
    if (
      previous.index <= held.entry.index &&
      this.#logs.exists(previous) &&
      this.#logs.has(term, previous) &&
      previous.term <= held.entry.term
    )
      follower.refusal = { sent, request, held, isConflict };
  }

  stands(sent: Sent, term: number, last: Position): void {
    const held = this.#lackedBy(last, sent.node, term);
    if (held !== undefined)
      this.#breaches.add(
        "acknowledged entry lost",
        { ...sent, index: held.entry.index },
        term,
        `${acknowledged(held)}, but stood for term ${term} with ${logUpTo(last)}`,
        held.sent,
        () => doubtOf(held, firstMissing(held, last)),
      );
  }

  votes(sent: Sent, candidate: NodeId, term: number, last: Position): void {
    const held = this.#lackedBy(last, sent.node, term);
    if (held !== undefined)
      this.#breaches.add(
        "vote for a stale log",
        { ...sent, index: held.entry.index },
        term,
        `${acknowledged(held)}, but voted in term ${term} for ${candidate} with ${logUpTo(last)}`,
        held.sent,
        () => doubtOf(held, firstMissing(held, last)),
      );
  }

  /** What the node acknowledged before `term`, if a log that ends at `last` is less up to date. */
  #lackedBy(last: Position, node: NodeId, term: number): Held | undefined {
    const { held } = this.#of(node);
    return held !== undefined && held.leader < term && isBehind(last, held.entry) ? held : undefined;
  }

  #of(node: NodeId): Follower {
    const follower = this.#nodes.get(node) ?? new Follower();
    this.#nodes.set(node, follower);
    return follower;
  }
}

/** An index at which a log that ends at `last` surely lacks the held entry or one before it. */
function firstMissing({ entry }: Held, last: Position): number {
  return last.term === entry.term || last.term === 0 ? last.index + 1 : entry.index;
}

/** Set if the node may not have acknowledged the entry at `index`. */
function doubtOf({ limit }: Held, index: number): Doubt | undefined {
  if (limit === undefined || index <= limit.index) return undefined;
  const name = JSON.stringify(finished(limit.name));
  return {
    why: `a reply's ${name} may say that only some entries were saved`,
    remedy: `fields: { matchIndex: ${name.includes("next") ? "(reply) => its next index - 1" : name} } in protocol, if that is an index and no count`,
  };
}

function acknowledged({ sent, entry }: Held): string {
  return `${sent.node} had acknowledged ${described(entry)}`;
}

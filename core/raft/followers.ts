/** The rules of what followers have acknowledged. A node has to keep an entry until a later leader may have replaced it. */
import type { NodeId } from "../history/op.ts";
import type { Breaches, Earlier, Sent } from "./breaches.ts";
import { described, isBehind, type Logs, logUpTo } from "./logs.ts";
import { type Append, endOf, type Position } from "./messages.ts";

/** The last entry that a node has acknowledged, to the leader of the term `leader`. */
export interface Held {
  readonly entry: Position;
  readonly leader: number;
  readonly sent: Earlier;
  /** It binds the node while the node's own count is the same. */
  readonly replacements: number;
}

class Follower {
  held: Held | undefined;
  /** How often a leader may have replaced what it held. */
  replacements = 0;
  /** The highest term of the appends that were sent to it. They may arrive at any later time. */
  offered = 0;
  /** A refusal of an entry that it holds. Only an earlier entry that it accepts shows that it had no other reason. */
  refusal: { readonly sent: Sent; readonly request: Append; readonly held: Held } | undefined;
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

  /** The node has accepted a request, and its entries up to `upTo`. */
  accepts(sent: Sent, { term, previous, entries }: Append, upTo: number, askedAt: number): void {
    const follower = this.#of(sent.node);
    const { refusal, held, replacements } = follower;
    if (entries.length === 0) return;
    if (refusal?.request.term === term && refusal.sent.time < askedAt) {
      const { index } = refusal.request.previous;
      if (previous.index < index && refusal.held.replacements === replacements && !follower.mayRefuse) {
        const text = `${acknowledged(refusal.held)}, but told the leader of term ${term} that it lacks entry ${index}`;
        this.#breaches.add("acknowledged entry lost", refusal.sent, term, text, refusal.held.sent);
      }
      follower.refusal = undefined;
    }
    const entry = entries.findLast(({ index }) => index <= upTo);
    if (
      entry === undefined ||
      entry.term === 0 ||
      term < follower.offered ||
      (held && !isBehind(held.entry, entry))
    )
      return;
    follower.held = {
      entry,
      leader: term,
      replacements,
      sent: { ...sent, label: `acknowledges entry ${entry.index}` },
    };
  }

  /** `held` is what the node held when the request was sent, since requests may overtake each other. */
  refuses(sent: Sent, request: Append, held: Held | undefined): void {
    const follower = this.#of(sent.node);
    const { term, previous } = request;
    if (held === undefined || term < held.leader || follower.refusal?.request.term === term) return;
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
      follower.refusal = { sent, request, held };
  }

  stands(sent: Sent, term: number, last: Position): void {
    const held = this.#lackedBy(last, sent.node, term);
    if (held !== undefined)
      this.#breaches.add(
        "acknowledged entry lost",
        sent,
        term,
        `${acknowledged(held)}, but stood for term ${term} with ${logUpTo(last)}`,
        held.sent,
      );
  }

  votes(sent: Sent, candidate: NodeId, term: number, last: Position): void {
    const held = this.#lackedBy(last, sent.node, term);
    if (held !== undefined)
      this.#breaches.add(
        "vote for a stale log",
        sent,
        term,
        `${acknowledged(held)}, but voted in term ${term} for ${candidate} with ${logUpTo(last)}`,
        held.sent,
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

function acknowledged({ sent, entry }: Held): string {
  return `${sent.node} had acknowledged ${described(entry)}`;
}

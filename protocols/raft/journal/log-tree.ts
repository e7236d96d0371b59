/**
 * All logs that a cluster ever had, as one tree: a node stands for an entry at (index, term) and knows the node before
 * it. Two logs that hold the same node are equal up to there, exactly and not by a hash; a log is a path.
 */
import { sameBytes } from "../../../core/runtime/same-bytes.ts";
import type { Entry, Index, MemberId, Term } from "./records.ts";
import { type MemberNames, numbered, Violation } from "./violation.ts";

export interface LogNode {
  readonly index: Index;
  readonly term: Term;
  /** Undefined before the first entry, below a snapshot whose past was never seen, and where the past was pruned. */
  previous: LogNode | undefined;
  /** Undefined before the first entry, and for the end of a past that was never seen. */
  entry: Entry | undefined;
  /** Who was first seen to have it; 0 if nobody was. */
  by: MemberId;
  /** Another entry at the same index, of another term. */
  sibling: LogNode | undefined;
  /** State machine after this entry, by the first member that applied it. */
  stateHash: string | number | undefined;
  stateHashBy: MemberId;
}

export class LogTree {
  /** Stands before the first entry. */
  readonly root: LogNode = newNode(0, 0, undefined, undefined);
  /** For each index, the newest node; others of that index behind `sibling`. */
  readonly #newest = new Map<Index, LogNode>();
  #pruned: Index = 0;
  readonly #nameOf: MemberNames;

  constructor(nameOf: MemberNames = numbered) {
    this.#nameOf = nameOf;
  }

  /** The node of a member's entry, new or known; a known one must hold the same entry after the same log. */
  add(member: MemberId, previous: LogNode, entry: Entry): LogNode {
    const known = this.#find(entry.index, entry.term);
    if (known === undefined) return this.#insert(newNode(entry.index, entry.term, previous, entry, member));
    // The end of an unseen past, which is now seen: only the term could be compared.
    if (known.entry === undefined) return Object.assign(known, { previous, entry, by: member });
    if (known.previous !== previous && known.previous?.entry !== undefined && previous.entry !== undefined)
      throw mismatch(
        member,
        entry,
        `was put after one of term ${previous.term} by ${this.#nameOf(member)}, though on ${this.#nameOf(known.by)} it had followed one of term ${known.previous.term}`,
      );
    if (!sameEntry(known.entry, entry))
      throw mismatch(
        member,
        entry,
        known.by === member
          ? `has changed its content on ${this.#nameOf(member)}`
          : `differs between ${this.#nameOf(member)} and ${this.#nameOf(known.by)}`,
      );
    return known;
  }

  /** The node under the first entry of a log that begins after a snapshot. */
  base(index: Index, term: Term): LogNode {
    if (index === 0) return this.root;
    return this.#find(index, term) ?? this.#insert(newNode(index, term, undefined, undefined));
  }

  /** Forgets what lies before `index`. */
  prune(index: Index): void {
    for (let dead = this.#pruned; dead < index; dead++) this.#newest.delete(dead);
    this.#pruned = index;
    for (let known = this.#newest.get(index); known !== undefined; known = known.sibling)
      known.previous = undefined;
  }

  #find(index: Index, term: Term): LogNode | undefined {
    let known = this.#newest.get(index);
    while (known !== undefined && known.term !== term) known = known.sibling;
    return known;
  }

  #insert(added: LogNode): LogNode {
    added.sibling = this.#newest.get(added.index);
    this.#newest.set(added.index, added);
    return added;
  }
}

/** A path in the tree: nodes at indexes [base, last]; the node at `base` stands for all that went before. */
export class LogPath {
  #base: Index;
  #nodes: LogNode[];
  /** Index of `#nodes[0]`; not above `#base`. */
  #offset: Index;

  constructor(first: LogNode) {
    this.#base = first.index;
    this.#offset = first.index;
    this.#nodes = [first];
  }

  get base(): Index {
    return this.#base;
  }

  get last(): LogNode {
    return this.#nodes[this.#nodes.length - 1]!;
  }

  at(index: Index): LogNode | undefined {
    return index < this.#base ? undefined : this.#nodes[index - this.#offset];
  }

  /** Whether the log contains the node; what lies up to `base` was committed, and is. */
  holds(node: LogNode): boolean {
    return node.index <= this.#base || this.#nodes[node.index - this.#offset] === node;
  }

  /** Replaces what is at the node's index and after it. */
  put(node: LogNode): void {
    const position = node.index - this.#offset;
    if (position < this.#nodes.length) this.#nodes.length = position;
    this.#nodes.push(node);
  }

  /** The log as it is now. */
  copy(): LogPath {
    const copy = new LogPath(this.at(this.#base)!);
    copy.#nodes = this.#nodes.slice(this.#base - this.#offset);
    return copy;
  }

  restart(first: LogNode): void {
    this.#base = first.index;
    this.#offset = first.index;
    this.#nodes = [first];
  }

  /** Moves `base` up. The array is cut rarely, so that the cost per entry stays constant. */
  compact(base: Index): void {
    if (base <= this.#base || base > this.last.index) return;
    this.#base = base;
    const dead = base - this.#offset;
    if (dead < 256 || dead * 2 < this.#nodes.length) return;
    this.#nodes = this.#nodes.slice(dead);
    this.#offset = base;
  }
}

/** Entries of one index: do they say the same? */
export function sameEntry(a: Entry, b: Entry): boolean {
  if (a === b) return true;
  if (a.term !== b.term || a.kind !== b.kind) return false;
  if (a.change !== b.change && JSON.stringify(a.change) !== JSON.stringify(b.change)) return false;
  return typeof a.data === "object" && typeof b.data === "object"
    ? sameBytes(a.data, b.data)
    : a.data === b.data;
}

function newNode(
  index: Index,
  term: Term,
  previous: LogNode | undefined,
  entry: Entry | undefined,
  by: MemberId = 0,
): LogNode {
  return {
    index,
    term,
    previous,
    entry,
    by,
    sibling: undefined,
    stateHash: undefined,
    stateHashBy: 0,
  };
}

function mismatch(member: MemberId, entry: Entry, how: string): Violation {
  const { index, term } = entry;
  return new Violation(
    "log-matching",
    member,
    term,
    index,
    `the entry at index ${index} of term ${term} ${how}`,
  );
}

/**
 * How many nodes make a majority. A node may act on any configuration that it has once had, so the smallest one counts.
 * Where the messages allow a still smaller quorum, what lies between the two is in doubt.
 */
import type { NodeId } from "../history/op.ts";
import type { Doubt } from "./breaches.ts";

const FIXED = 'membership: "fixed" in protocol';

export class Voters {
  readonly #isDeclared: boolean;
  readonly #nodes: number;
  /** The nodes that have asked or been asked for a vote. */
  readonly #asked = new Set<NodeId>();
  /** Those that have asked for a vote or granted one. The others may be learners. */
  readonly #active = new Set<NodeId>();
  /** The nodes whose removal was requested, until they are members again. */
  readonly #absent = new Set<NodeId>();
  /** The same until they are active again, since a store may add a node as a learner. */
  readonly #unproven = new Set<NodeId>();
  #fewest = Infinity;
  #fewestProven = Infinity;
  #changesItself = false;

  /** `isDeclared`: the system says that all `nodes` vote, apart from those that the test removes. */
  constructor(nodes: number, isDeclared: boolean) {
    this.#nodes = nodes;
    this.#isDeclared = isDeclared;
  }

  get size(): number {
    return Math.min(this.#asked.size, this.#fewest);
  }

  get majority(): number {
    return majorityOf(this.size);
  }

  get hasChanged(): boolean {
    return this.#fewest < Infinity;
  }

  isAbsent(node: NodeId): boolean {
    return this.#absent.has(node);
  }

  asks(candidate: NodeId, voter: NodeId): void {
    this.#asked.add(candidate).add(voter);
    this.votes(candidate);
  }

  votes(node: NodeId): void {
    this.#active.add(node);
    if (!this.#absent.has(node)) this.#unproven.delete(node);
  }

  leaves(node: NodeId): void {
    const without = (some: Set<NodeId>): number => [...this.#asked].filter((each) => !some.has(each)).length;
    this.#fewest = Math.min(this.#fewest, without(this.#absent.add(node)));
    this.#fewestProven = Math.min(this.#fewestProven, without(this.#unproven.add(node)));
  }

  joined(node: NodeId): void {
    this.#absent.delete(node);
  }

  /** A leader has sent an entry that looks like a configuration. */
  configured(): void {
    this.#changesItself ||= !this.hasChanged;
  }

  /** Why so many nodes may be a quorum, although they are no majority. */
  doubtOf(count: number, purpose: "election" | "commit"): Doubt | undefined {
    if (this.#isDeclared) return undefined;
    if (this.#changesItself) return { why: "the log has entries that may change the members", remedy: FIXED };
    const learners = this.#asked.size - this.#active.size;
    if (count >= majorityOf(Math.min(this.size, this.#fewestProven) - learners))
      return { why: "nodes that have not voted may be learners", remedy: FIXED };
    // Half of the nodes share one with every majority that elects.
    return purpose === "commit" && 2 * count === this.#nodes
      ? { why: "half of the nodes may be meant as a quorum for commits", remedy: FIXED }
      : undefined;
  }
}

function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

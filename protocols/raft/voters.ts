/**
 * How many nodes make a majority. A node may act on any configuration that it has once had, so the smallest one counts.
 * Where the messages allow a still smaller quorum, what lies between the two is in doubt.
 */
import type { NodeId } from "../../core/history/op.ts";
import type { Doubt } from "./breaches.ts";

const FIXED = 'membership: "fixed" in protocol';
const LEARNERS: Doubt = { why: "nodes that were never candidates may be learners", remedy: FIXED };
/** The most nodes of which every subset is tried as the learners. */
const MOST_UNDECIDED = 8;

export class Voters {
  readonly #isDeclared: boolean;
  readonly #nodes: number;
  /** The nodes that have asked or been asked for a vote. */
  readonly #asked = new Set<NodeId>();
  /** Those that have asked for a vote or granted one. The others may be learners. */
  readonly #active = new Set<NodeId>();
  /** Those that have stood for election. A learner may grant votes, which then do not count, but it never stands. */
  readonly #candidates = new Set<NodeId>();
  /** The minorities that have elected a leader or committed an entry, by their names. */
  readonly #minorities = new Map<string, readonly NodeId[]>();
  /** The nodes whose removal was requested, until they are members again. */
  readonly #absent = new Set<NodeId>();
  /** The same until they stand again, since a store may add a node as a learner. */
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
  }

  stands(node: NodeId): void {
    this.#candidates.add(node);
    if (!this.#absent.has(node)) this.#unproven.delete(node);
  }

  /** A leader has taken these nodes, or some of them, for a quorum. */
  sufficed(nodes: readonly NodeId[]): void {
    const distinct = [...new Set(nodes)].sort();
    this.#minorities.set(distinct.join(), distinct);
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
    if (count >= majorityOf(this.#fewestVoters())) return LEARNERS;
    // Half of the nodes share one with every majority that elects.
    return purpose === "commit" && 2 * count === this.#nodes
      ? { why: "half of the nodes may be meant as a quorum for commits", remedy: FIXED }
      : undefined;
  }

  /** Why a node need not keep its promises: the quorums were those of a cluster with learners, and it may be one. */
  doubtOfNode(node: NodeId): Doubt | undefined {
    if (this.#isDeclared || this.#minorities.size === 0 || this.#candidates.has(node)) return undefined;
    return this.#fewestVoters() < this.size ? LEARNERS : undefined;
  }

  /** The size of the smallest set that has all candidates, and of which each quorum has a majority. */
  #fewestVoters(): number {
    const undecided = [...this.#asked].filter((node) => !this.#candidates.has(node));
    if (this.hasChanged || undecided.length > MOST_UNDECIDED)
      return Math.max(1, Math.min(this.size, this.#fewestProven) - undecided.length);
    const explainsAll = (voters: readonly NodeId[]): boolean =>
      [...this.#minorities.values()].every(
        (quorum) => quorum.filter((node) => voters.includes(node)).length >= majorityOf(voters.length),
      );
    const sets = undecided
      .reduce((all, node) => all.flatMap((set) => [set, [...set, node]]), [[...this.#candidates]])
      .filter((set) => set.length > 0 && explainsAll(set));
    return Math.min(this.size, ...sets.map(({ length }) => length));
  }
}

function majorityOf(voters: number): number {
  return Math.floor(voters / 2) + 1;
}

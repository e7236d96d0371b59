/**
 * The rules of terms and votes. A node is bound by what it has to save first: a vote, an acknowledgement, or a request as
 * leader. A refusal or a request for votes may leave before its term is on disk.
 */
import type { NodeId } from "../history/op.ts";
import type { Breaches, Earlier, Sent } from "./breaches.ts";

/** The highest term that a node is bound to. */
export interface Floor extends Earlier {
  readonly term: number;
}

interface Election {
  leader?: Earlier;
  /** For each voter, its choice. */
  readonly ballots: Map<NodeId, Earlier & { readonly choice: NodeId }>;
  /** For each candidate, the nodes whose votes it may have got. */
  readonly grants: Map<NodeId, Set<NodeId>>;
}

export class Elections {
  /** The nodes that have asked or been asked for a vote. A majority of them is no larger than the true one. */
  readonly voters = new Set<NodeId>();
  readonly #breaches: Breaches;
  readonly #terms = new Map<number, Election>();
  readonly #floors = new Map<NodeId, Floor>();
  /** As they were when the last process of each node ended. */
  readonly #inherited = new Map<NodeId, Floor | undefined>();
  #first: { readonly node: NodeId; readonly term: number } | undefined;

  constructor(breaches: Breaches) {
    this.#breaches = breaches;
  }

  get majority(): number {
    return Math.floor(this.voters.size / 2) + 1;
  }

  /** Whether the first leader has asked nobody for a vote, as in a cluster that grows from one node. */
  get beganAlone(): boolean {
    return this.#first !== undefined && !this.#of(this.#first.term).grants.has(this.#first.node);
  }

  floorOf(node: NodeId): Floor | undefined {
    return this.#floors.get(node);
  }

  ended(node: NodeId): void {
    this.#inherited.set(node, this.#floors.get(node));
  }

  /** A message may have waited in its process, so it is compared only with earlier ones, unless a `floor` is known. */
  shows(sent: Sent, term: number, floor = this.#inherited.get(sent.node)): void {
    if (floor !== undefined && term < floor.term)
      this.#breaches.add(
        "term regression",
        sent,
        floor.term,
        `${sent.node} went back from term ${floor.term} to term ${term}`,
        floor,
      );
  }

  binds(sent: Sent, term: number): void {
    if (term > (this.#floors.get(sent.node)?.term ?? 0))
      this.#floors.set(sent.node, { ...sent, term, label: `in term ${term}` });
  }

  asks(candidate: NodeId, voter: NodeId, term: number): void {
    const { grants } = this.#of(term);
    if (!grants.has(candidate)) grants.set(candidate, new Set());
    this.voters.add(candidate).add(voter);
  }

  counts(voter: NodeId, candidate: NodeId, term: number): void {
    this.#of(term).grants.get(candidate)?.add(voter);
  }

  votes(sent: Sent, choice: NodeId, term: number): void {
    const { ballots } = this.#of(term);
    const earlier = ballots.get(sent.node) ?? { ...sent, choice, label: `votes for ${choice}` };
    ballots.set(sent.node, earlier);
    const name = (node: NodeId): string => (node === sent.node ? "itself" : node);
    if (earlier.choice !== choice)
      this.#breaches.add(
        "double vote",
        sent,
        term,
        `${sent.node} voted for ${name(earlier.choice)} and then for ${name(choice)} in term ${term}`,
        earlier,
      );
  }

  /** The votes that a node may have got in a term, its own among them. */
  votesFor(node: NodeId, term: number): NodeId[] {
    return [node, ...(this.#of(term).grants.get(node) ?? [])];
  }

  /** A candidate's vote for itself counts from here, since it may give up before and vote for another. */
  leads(sent: Sent, term: number): void {
    const { node } = sent;
    const election = this.#of(term);
    const { leader } = election;
    if (leader?.node === node) return;
    this.#first ??= { node, term };
    election.leader ??= { ...sent, label: `leader, term ${term}` };
    const votes = this.votesFor(node, term);
    if (leader !== undefined)
      this.#breaches.add(
        "two leaders of a term",
        sent,
        term,
        `${leader.node} and ${node} both led term ${term}`,
        leader,
      );
    if (votes.length < this.majority)
      this.#breaches.add(
        "leader without a majority",
        sent,
        term,
        `${node} led term ${term} with ${votes.length} of ${this.voters.size} votes (${votes.join(", ")})`,
      );
    this.votes(sent, node, term);
  }

  #of(term: number): Election {
    const election = this.#terms.get(term) ?? { ballots: new Map(), grants: new Map() };
    this.#terms.set(term, election);
    return election;
  }
}

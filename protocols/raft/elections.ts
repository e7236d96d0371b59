/**
 * The rules of terms and votes. A node is bound by what it has to save first: a vote, an acknowledged entry, or a request
 * as leader. A refusal, the reply to a heartbeat or a request for votes may leave before its term is on disk.
 */
import type { NodeId } from "../../core/history/op.ts";
import type { Breaches, Doubt, Earlier, Sent } from "./breaches.ts";
import type { Voters } from "./voters.ts";

/** The highest term that a node is bound to. */
export interface Floor extends Earlier {
  readonly term: number;
  /** False if it binds only the process that has shown it. */
  readonly isSaved: boolean;
}

interface Election {
  leader?: Earlier;
  /** For each voter, its choice. */
  readonly ballots: Map<NodeId, Earlier & { readonly choice: NodeId }>;
  /** For each candidate, the nodes whose votes it may have got, with a doubt if a message was not understood. */
  readonly grants: Map<NodeId, Map<NodeId, Doubt | undefined>>;
}

export class Elections {
  readonly #voters: Voters;
  readonly #breaches: Breaches;
  readonly #terms = new Map<number, Election>();
  readonly #floors = new Map<NodeId, Floor | undefined>();
  readonly #saved = new Map<NodeId, Floor>();
  /** The saved ones, as they were when the last process of each node ended. */
  readonly #inherited = new Map<NodeId, Floor | undefined>();
  #first: { readonly node: NodeId; readonly term: number } | undefined;

  constructor(breaches: Breaches, voters: Voters) {
    this.#breaches = breaches;
    this.#voters = voters;
  }

  /** Whether the first leader has asked nobody for a vote, as in a cluster that grows from one node. */
  get beganAlone(): boolean {
    return this.#first !== undefined && !this.#of(this.#first.term).grants.has(this.#first.node);
  }

  floorOf(node: NodeId): Floor | undefined {
    return this.#floors.get(node);
  }

  ended(node: NodeId): void {
    for (const floors of [this.#inherited, this.#floors]) floors.set(node, this.#saved.get(node));
  }

  /** Nothing that the node has sent binds it any more. */
  release(node: NodeId): void {
    for (const floors of [this.#inherited, this.#floors, this.#saved]) floors.delete(node);
    for (const { ballots } of this.#terms.values()) ballots.delete(node);
  }

  leaderOf(term: number): NodeId | undefined {
    return this.#terms.get(term)?.leader?.node;
  }

  /** Whether the node leads the term, or may have won it. */
  mayLead(node: NodeId, term: number): boolean {
    const { leader, grants } = this.#of(term);
    return leader ? leader.node === node : (grants.get(node)?.size ?? -1) + 1 >= this.#voters.majority;
  }

  /** A message may have waited in its process, so it is compared only with earlier ones, unless a `floor` is known. */
  shows(sent: Sent, term: number, floor = this.#inherited.get(sent.node)): void {
    if (floor !== undefined && term < floor.term && (floor.isSaved || floor.process === sent.process))
      this.#breaches.add(
        "term regression",
        sent,
        floor.term,
        `${sent.node} went back from term ${floor.term} to term ${term}`,
        floor,
      );
  }

  binds(sent: Sent, term: number, how: "leads" | "votes in" | "follows in", isSaved = true): void {
    for (const floors of isSaved ? [this.#floors, this.#saved] : [this.#floors])
      if (term > (floors.get(sent.node)?.term ?? 0))
        floors.set(sent.node, { ...sent, term, label: `${how} term ${term}`, isSaved });
  }

  /** A node stands for a term above its own, and so above all that its earlier processes were bound to. */
  stands(sent: Sent, term: number): void {
    const { node: candidate } = sent;
    this.#voters.stands(candidate);
    this.shows(sent, term);
    const floor = this.#inherited.get(candidate);
    if (term === floor?.term)
      this.#breaches.add(
        "term regression",
        sent,
        term,
        `${candidate} stood for term ${term}, which it had already reached`,
        floor,
      );
  }

  asks(candidate: NodeId, voter: NodeId, term: number): void {
    const { grants } = this.#of(term);
    if (!grants.has(candidate)) grants.set(candidate, new Map());
    this.#voters.asks(candidate, voter);
  }

  /** With a `doubt`, the voter has sent something that may be a vote. */
  counts(voter: NodeId, candidate: NodeId, term: number, doubt?: Doubt): void {
    const grants = this.#terms.get(term)?.grants.get(candidate);
    if (doubt === undefined) this.#voters.votes(voter);
    if (doubt === undefined || !grants?.has(voter)) grants?.set(voter, doubt);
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

  /** The votes that were granted to a node in a term, its own among them. */
  votesFor(node: NodeId, term: number): NodeId[] {
    const grants = [...(this.#of(term).grants.get(node) ?? [])];
    return [node, ...grants.flatMap(([voter, doubt]) => (doubt ? [] : voter))];
  }

  /** A candidate's vote for itself counts from here, since it may give up before and vote for another. */
  leads(sent: Sent, term: number): void {
    const { node } = sent;
    const election = this.#of(term);
    const { leader } = election;
    if (leader?.node === node) return;
    this.#first ??= { node, term };
    election.leader ??= { ...sent, label: `leads term ${term}` };
    const votes = this.votesFor(node, term);
    if (leader !== undefined)
      this.#breaches.add(
        "two leaders of a term",
        sent,
        term,
        `${leader.node} and ${node} both led term ${term}`,
        leader,
      );
    const { majority, size } = this.#voters;
    const unread = [...(election.grants.get(node)?.values() ?? [])].filter(Boolean);
    const most = votes.length + unread.length;
    this.#voters.stands(node);
    if (most < majority && !this.#breaches.isOver)
      this.#voters.sufficed([node, ...(election.grants.get(node)?.keys() ?? [])]);
    if (votes.length < majority)
      this.#breaches.add(
        "leader without a majority",
        sent,
        term,
        `${node} led term ${term} with ${votes.length} of ${size} votes (${votes.join(", ")})`,
        undefined,
        () => (most < majority ? this.#voters.doubtOf(most, "election") : unread[0]),
      );
    this.votes(sent, node, term);
  }

  #of(term: number): Election {
    const election = this.#terms.get(term) ?? { ballots: new Map(), grants: new Map() };
    this.#terms.set(term, election);
    return election;
  }
}

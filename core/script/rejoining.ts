/**
 * The nodes that may have no vote although they are back. Some stores, such as Consul, turn a node that is away into a
 * non-voter, and promote it only after it has been back for a while. Both changes need a majority.
 */
import type { Nanos, NodeId } from "../history/op.ts";

export class Rejoining {
  /** How long a promotion may take. */
  readonly #bound: Nanos;
  /** Since when the store has been able to promote each node. Undefined if it is not able to now. */
  readonly #since = new Map<NodeId, Nanos | undefined>();
  #members: readonly NodeId[];
  #rest: readonly NodeId[];

  constructor(members: readonly NodeId[], bound: Nanos) {
    [this.#members, this.#rest] = [members, members];
    this.#bound = bound;
  }

  /** The nodes without whose votes the running nodes might be no majority. */
  get needed(): readonly NodeId[] {
    const [members, rest] = [this.#members.length, this.#rest.length];
    const back = this.#rest.filter((node) => this.#since.has(node));
    return rest === members || 2 * (rest - back.length) > members - back.length ? [] : back;
  }

  /** `rest` are the members that run and reach each other now. The `restarted` nodes have been down since the last call. */
  update(
    members: readonly NodeId[],
    rest: readonly NodeId[],
    restarted: readonly NodeId[],
    now: Nanos,
  ): void {
    for (const [node, since] of this.#since)
      if (now - (since ?? now) >= this.#bound) this.#since.delete(node);
    const isMajority = (nodes: readonly NodeId[]): boolean => 2 * nodes.length > members.length;
    const absent = [
      ...(isMajority(rest) ? members.filter((node) => !rest.includes(node)) : []),
      ...restarted.filter((node) => isMajority(this.#rest.filter((each) => each !== node))),
    ];
    for (const node of absent) this.#since.set(node, undefined);
    [this.#members, this.#rest] = [members, rest];
    const mayPromote = isMajority(rest) && this.needed.length === 0;
    for (const [node, since] of this.#since)
      this.#since.set(node, mayPromote && rest.includes(node) ? (since ?? now) : undefined);
  }
}

/** Which nodes are members of a store, as far as the outcomes of an operator's requests tell. */
import { originOf } from "../cluster/views.ts";
import type { Cluster } from "../cluster.ts";
import type { NodeId } from "../history/op.ts";

/** A node is "leaving" or "joining" from the request until its acknowledgement, so it may be a member or not. */
export type Standing = "member" | "leaving" | "removed" | "joining";

/** The kind of trace event that gives the new `standing` of a `member`. It comes before the request that it announces. */
export const MEMBER_STANDING = "member-standing";

export class Roster {
  /** The nodes that were added after a removal without a response, which may still take effect. */
  readonly mayLeave = new Set<NodeId>();
  /** The nodes whose last role in a script was that of the leader. */
  readonly castAsLeaders = new Set<NodeId>();
  readonly #nodes: readonly NodeId[];
  readonly #standings = new Map<NodeId, Standing>();

  constructor(nodes: readonly NodeId[]) {
    this.#nodes = nodes;
  }

  standing(node: NodeId): Standing {
    return this.#standings.get(node) ?? "member";
  }

  set(node: NodeId, standing: Standing): void {
    this.#standings.set(node, standing);
  }

  /** The nodes that are sure to be members. */
  get members(): NodeId[] {
    return this.#nodes.filter((node) => this.standing(node) === "member");
  }
}

/** Those of `nodes` that are sure to be members. */
export function membersAmong(nodes: readonly NodeId[], cluster: Pick<Cluster<unknown>, "nodes">): NodeId[] {
  return nodes.filter((node) => rosterOf(cluster).standing(node) === "member");
}

const rosters = new WeakMap<object, Roster>();

/** The roster that the faults and the runner of one run share. */
export function rosterOf(cluster: Pick<Cluster<unknown>, "nodes">): Roster {
  const roster = rosters.get(originOf(cluster)) ?? new Roster(cluster.nodes);
  rosters.set(originOf(cluster), roster);
  return roster;
}

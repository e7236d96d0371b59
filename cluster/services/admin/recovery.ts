/** What an operator does during the recovery, and which nodes have to recover by themselves. */
import type { Members } from "../../../core/cluster.ts";
import type { NodeId } from "../../../core/history/op.ts";
import { patienceOf } from "../../../core/plan/patience.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { SETTLING_SECONDS } from "../../../core/script/damage.ts";
import type { Administration } from "./abilities.ts";
import { type ManagedNodes, mayBeRemoved } from "./nodes.ts";

/** How often a node that has ended by itself is started again. It may have given up for lack of the others. */
export const REVIVALS = 3;

export class Caretaker {
  readonly #nodes: ManagedNodes;
  readonly #admin: Administration;
  #revivals: Map<NodeId, number> | undefined;

  constructor(nodes: ManagedNodes, admin: Administration) {
    this.#nodes = nodes;
    this.#admin = admin;
  }

  /** A step of the recovery begins. */
  begin(): void {
    this.#revivals = new Map();
  }

  /** Helps a node that does not serve, once the recovery has begun. */
  async help(node: NodeId): Promise<void> {
    if (this.#revivals === undefined) return;
    const nodes = this.#nodes;
    const { member, vacant, service } = nodes.get(node);
    if (member.state !== "dead") return this.#admin.canIn(service.name).quotas?.clear(node);
    const count = this.#revivals.get(node) ?? 0;
    if (vacant || count === REVIVALS || !nodes.ends.some((end) => end.node === node)) return;
    this.#revivals.set(node, count + 1);
    await nodes.start(node);
  }

  /** Begins the recovery. The core is empty if no set of nodes is sure to suffice. */
  async chooseCore(): Promise<readonly NodeId[]> {
    const nodes = this.#nodes;
    this.begin();
    for (const { name } of nodes.services) await this.#admin.canIn(name).quotas?.restore();
    // A service may know only the member that is missing.
    if (nodes.plan.services !== undefined && nodes.names.some((node) => nodes.get(node).vacant)) return [];
    // Only the leader may know of a member that was just added, and that member has yet to learn who the others are.
    const settled = nodes.now() - SETTLING_SECONDS * SECOND;
    if (nodes.names.some((node) => (nodes.get(node).addedAt ?? settled) > settled)) return [];
    const chosen = await chooseQuorum(nodes, this.#admin.can.members);
    // A pending removal may commit at any moment, and a damaged node may refuse to start.
    return chosen.some((node) => mayBeRemoved(nodes.get(node)) || nodes.get(node).disk.isDamaged)
      ? []
      : chosen;
  }
}

/**
 * Chooses a random majority if that is enough for the system, else all nodes. Members with a pending removal come last,
 * and so do those that exited by themselves, since starting them again may not help. A removed member has no vote, even
 * if no node is left to list the voters.
 */
async function chooseQuorum(nodes: ManagedNodes, members: Members | undefined): Promise<NodeId[]> {
  const { names, system, runtime } = nodes;
  const voters = members === undefined ? [] : await listedVoters(nodes, members);
  // Without a leader the members cannot be listed. A learner is still left out, since it could not elect one.
  const thoughtToVote = names.filter((node) => !nodes.get(node).learning);
  const candidates = (voters.length > 0 ? voters : thoughtToVote).filter((node) => !nodes.get(node).vacant);
  if (system.quorum !== "majority") return candidates;
  const shuffled = runtime.random.fork("core").shuffle(candidates);
  const gaveUp = new Set(nodes.ends.map(({ node }) => node));
  const unfit = (node: NodeId): boolean => gaveUp.has(node) || mayBeRemoved(nodes.get(node));
  const ranked = [...shuffled.filter((node) => !unfit(node)), ...shuffled.filter(unfit)];
  // Of all nodes: a member whose addition is in progress may count as a voter at any moment, and not be there yet.
  const core = new Set(ranked.slice(0, Math.floor(names.length / 2) + 1));
  return candidates.filter((node) => core.has(node));
}

/** Empty if the members cannot be listed. Without a leader, a real cluster would let each node's request time out in turn. */
function listedVoters(nodes: ManagedNodes, members: Members): Promise<readonly NodeId[]> {
  const listed = members.list().then(
    ({ voters }) => voters,
    () => [],
  );
  if (nodes.plan.place === "simulated") return listed;
  return Promise.race([listed, nodes.sleep(patienceOf(nodes.plan, SECOND)).then(() => [])]);
}

/** Membership changes: the cluster agrees, and nodes are wiped, started and ended to match. */

import type { Members } from "../../../core/cluster.ts";
import type { Json, Nanos, NodeId } from "../../../core/history/op.ts";
import { patienceOf } from "../../../core/plan/patience.ts";
import { MILLISECOND, SECOND } from "../../../core/runtime/runtime.ts";
import type { ServiceContext } from "../../../core/system.ts";
import type { MembershipOperations } from "../program.ts";
import type { ManagedNodes } from "./nodes.ts";
import type { Requests } from "./requests.ts";

/** A removed member is left running for this many failover times. */
const FAREWELL = 3;
/** The time limit for a learner to start and catch up. */
const PROMOTION_LIMIT: Nanos = 30 * SECOND;

interface Listed {
  readonly id: string;
  readonly node: NodeId;
  readonly learner: boolean;
}

/** Ends a removed member in a while. One that has not seen its own removal keeps disturbing the cluster until then. */
export function dismiss(nodes: ManagedNodes, node: NodeId): void {
  const own = nodes.get(node);
  own.vacant = true;
  nodes.runtime.timer(FAREWELL * nodes.failover, () => {
    if (own.vacant) void own.member.kill();
  });
}

export class Membership implements Members {
  readonly #nodes: ManagedNodes;
  readonly #requests: Requests;
  readonly #operations: MembershipOperations;
  /** The nodes that were added, and not seen to serve since. */
  readonly #joining = new Set<NodeId>();
  /** For each node, the id whose removal was last requested. A member that is behind may still list it. */
  readonly #former = new Map<NodeId, string>();
  /** The last list, unless a member was added since. */
  #listed: readonly Listed[] | undefined;

  constructor(nodes: ManagedNodes, requests: Requests, operations: MembershipOperations) {
    this.#nodes = nodes;
    this.#requests = requests;
    this.#operations = operations;
  }

  async list(): ReturnType<Members["list"]> {
    const members = await this.#list();
    const named = (learner: boolean): NodeId[] =>
      members.filter((member) => member.learner === learner).map(({ node }) => node);
    return { voters: named(false), learners: named(true) };
  }

  async transferLeader(to: NodeId, on?: NodeId): Promise<Json> {
    const known = (await this.#recall(on)).find(({ node }) => node === to);
    if (known === undefined) throw new Error(`${to} is no member`);
    const leader = on ?? (await this.#requests.leader());
    await this.#requests.send(leader, (context) => this.#operations.transferLeader(context, known.id));
    return { from: leader, to };
  }

  async remove(node: NodeId, on?: NodeId): Promise<Json> {
    const own = this.#nodes.get(node);
    // A node that joins with a list of members exits if that has changed, so an operator waits for it.
    for (const other of [...this.#joining].filter((each) => each !== node)) {
      await this.#requests.send(other, (context) => this.#operations.list(context));
      this.#joining.delete(other);
    }
    this.#joining.delete(node);
    const known = (await this.#recall(on, node)).find((member) => member.node === node);
    own.leaving = true;
    this.#nodes.excuse(node);
    if (known !== undefined) {
      this.#former.set(node, known.id);
      await this.#send((context) => this.#operations.remove(context, known.id), node, on);
    }
    dismiss(this.#nodes, node);
    return { member: known?.id ?? null };
  }

  /**
   * An earlier attempt may have succeeded without a response, so the cluster's member list decides. A pending removal
   * may even commit later, so it is completed first. It cannot affect the new identity.
   */
  async add(node: NodeId, learner: boolean, on?: NodeId): Promise<Json> {
    const own = this.#nodes.get(node);
    const { address } = own.spec;
    let members = await this.#list(node);
    if (own.leaving && !own.vacant) {
      await this.remove(node);
      members = members.filter((member) => member.node !== node);
    }
    if (own.vacant) members = members.filter(({ id }) => id !== this.#former.get(node));
    let known = members.find((member) => member.node === node);
    if (known === undefined) {
      own.vacant = true;
      this.#listed = undefined;
      const id = await this.#send((context) => this.#operations.add(context, address, learner), node, on);
      known = { id, node, learner };
      own.learning = learner;
      members = [...members, known];
    }
    const hasJoined = own.vacant || known.learner;
    if (own.vacant) {
      await own.member.kill();
      await this.#nodes.wipe(node);
      // A disk that is full or failing stays so.
      own.disk.renew();
      const cluster = this.#nodes.peers(members.map((member) => member.node));
      own.spec = { ...own.spec, cluster, founding: false };
      own.vacant = false;
      own.leaving = false;
      if (!known.learner) this.#joining.add(node);
    }
    await this.#nodes.start(node);
    if (known.learner) await this.#promote(node, known.id);
    own.learning = false;
    own.addedAt = this.#nodes.now();
    return { member: known.id, hasJoined };
  }

  /** A learner has to catch up first. */
  async #promote(node: NodeId, id: string): Promise<void> {
    const deadline = this.#nodes.now() + patienceOf(this.#nodes.plan, PROMOTION_LIMIT);
    for (;;) {
      try {
        await this.#requests.sendToAny((context) => this.#operations.promote(context, id), node);
        return;
      } catch (error) {
        if (this.#nodes.now() > deadline) throw error;
        await this.#nodes.sleep(500 * MILLISECOND);
      }
    }
  }

  #send<T>(request: (context: ServiceContext) => Promise<T>, about: NodeId, on?: NodeId): Promise<T> {
    return on === undefined ? this.#requests.sendToAny(request, about) : this.#requests.send(on, request);
  }

  /** The members for a request to the node `on`, which may be cut off and unable to list them. */
  async #recall(on: NodeId | undefined, except?: NodeId): Promise<readonly Listed[]> {
    return on === undefined ? this.#list(except) : (this.#listed ?? this.#list(on));
  }

  async #list(except?: NodeId): Promise<readonly Listed[]> {
    const listed = await this.#requests.sendToAny((context) => this.#operations.list(context), except);
    this.#listed = listed.map(({ id, address, learner }) => {
      const node = this.#nodes.names.find((name) => this.#nodes.get(name).spec.address === address);
      if (node === undefined) throw new Error(`a member at ${address} does not belong to this run`);
      return { id, learner, node };
    });
    return this.#listed;
  }
}

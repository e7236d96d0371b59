/** Quotas of a store: a node is restarted with other options, and later with its usual ones. */
import type { Quotas } from "../../../core/cluster.ts";
import type { Json, NodeId } from "../../../core/history/op.ts";
import type { QuotaOperations } from "../program.ts";
import { type ManagedNodes, SPARED } from "./nodes.ts";
import type { Requests } from "./requests.ts";

export class NodeQuotas implements Quotas {
  readonly #nodes: ManagedNodes;
  readonly #requests: Requests;
  readonly #operations: QuotaOperations;
  #wasLimited = false;
  #exceeded = false;

  constructor(nodes: ManagedNodes, requests: Requests, operations: QuotaOperations) {
    this.#nodes = nodes;
    this.#requests = requests;
    this.#operations = operations;
  }

  async limit(node: NodeId, room: number): Promise<Json> {
    const options = await this.#requests.send(node, (context) => this.#operations.limit(context, room));
    if (this.#nodes.core.has(node)) return SPARED;
    this.#wasLimited = true;
    await this.#restart(node, options);
    return null;
  }

  async lift(kept: readonly NodeId[] = []): Promise<boolean> {
    await this.restore(kept);
    const [leader] = await this.#requests.leaders();
    if (leader === undefined) throw new Error("there is no leader");
    await this.clear(leader);
    const exceeded = this.#exceeded;
    this.#exceeded = false;
    return exceeded;
  }

  /** Gives every node its usual options, except the nodes that are `kept`. */
  async restore(kept: readonly NodeId[] = []): Promise<void> {
    await Promise.all(
      this.#limited().flatMap((node) => (kept.includes(node) ? [] : this.#restart(node, undefined))),
    );
  }

  /** Clears the alarms through `node`, unless a quota is active or none ever was. An alarm may be committed late. */
  async clear(node: NodeId): Promise<void> {
    if (!this.#wasLimited || this.#limited().length > 0) return;
    if (await this.#requests.send(node, (context) => this.#operations.clear(context))) this.#exceeded = true;
  }

  #limited(): NodeId[] {
    return this.#nodes.names.filter((node) => this.#nodes.get(node).spec.options !== undefined);
  }

  /** A node that is down is left to the fault that took it down. */
  async #restart(node: NodeId, options: object | undefined): Promise<void> {
    const own = this.#nodes.get(node);
    own.spec = { ...own.spec, options };
    if (own.member.state === "dead") return;
    this.#nodes.traceAt(node, "kill", {});
    await own.member.kill();
    await this.#nodes.start(node);
  }
}

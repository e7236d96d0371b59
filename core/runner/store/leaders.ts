/**
 * Infers who leads a store: the node that serves while the others refuse, or the one that sends the
 * heartbeats. The result aims faults and explains findings, and no checker convicts by it.
 */
import type { Cluster, ClusterEvent, Delivery } from "../../cluster.ts";
import { isResponse } from "../../error-kinds.ts";
import { type Nanos, NEMESIS, type NodeId, type Op, type Process } from "../../history/op.ts";
import { Heartbeats } from "./heartbeats.ts";

interface Leadership {
  readonly node: NodeId;
  readonly from: Nanos;
  /** Unset while it has no successor. */
  until?: Nanos;
  /** Whether the node is known to have stepped down. */
  isOver?: boolean;
}

export class InferredLeaders {
  /** Whether a majority has turned clients away between two writes that one node acknowledged. */
  followersRefuse = false;
  readonly #nodes: readonly NodeId[];
  readonly #heartbeats: Heartbeats;
  readonly #leaderships: Leadership[] = [];
  /** For each process, the node to which it has sent its operation. */
  readonly #asked = new Map<Process, NodeId | undefined>();
  /** The node of the last acknowledged write, and those that have refused or redirected a client since. */
  #writer: NodeId | undefined;
  readonly #refusing = new Set<NodeId>();
  #hasRefused = false;

  constructor(nodes: readonly NodeId[]) {
    this.#nodes = nodes;
    this.#heartbeats = new Heartbeats(nodes);
  }

  /** Listens to the messages of a cluster. Unless the system `hasLeads`, it also answers when a fault asks who leads. */
  static of(cluster: Cluster<unknown>, hasLeads: boolean): InferredLeaders {
    const leaders = new InferredLeaders(cluster.nodes);
    cluster.onMessage?.((delivery) => leaders.hear(delivery));
    if (cluster.search !== undefined && !hasLeads)
      cluster.search.inferred = () => {
        const { leader } = leaders;
        return leader === undefined || cluster.can.processes?.state(leader) === "dead" ? [] : [leader];
      };
    return leaders;
  }

  get leader(): NodeId | undefined {
    return this.#leaderships.at(-1)?.node;
  }

  hear(delivery: Delivery): void {
    const since = this.#heartbeats.hear(delivery);
    if (since === undefined) return;
    this.#elect(delivery.from, since);
    this.#stepDown(delivery.to);
  }

  record(event: Op, isWrite: boolean): void {
    const { process, type, node, time } = event;
    // Nodes that fail because of a fault are no followers.
    if (process === NEMESIS) this.#writer = undefined;
    if (node === undefined) return;
    if (type === "invoke") return void this.#asked.set(process, node);
    const asked = this.#asked.get(process) ?? node;
    this.#asked.delete(process);
    if (asked !== node) this.#refuses(asked);
    if (type !== "ok" && isResponse(event)) this.#refuses(node);
    if (type !== "ok") return;
    const own = this.#leaderships.findLast((each) => each.node === node);
    // A leader that was replaced and still serves does not know of its successor.
    if (own?.until !== undefined && !own.isOver && this.#hasRefused) own.until = time;
    if (!isWrite) return;
    this.#refusing.delete(node);
    this.followersRefuse ||= this.#writer === node && 2 * this.#refusing.size >= this.#nodes.length;
    if (this.#writer !== node) this.#refusing.clear();
    this.#writer = node;
    if (this.followersRefuse) this.#elect(node, time);
  }

  /** The trace with the leaderships as changes of role, unless the logs or the nodes have told who leads. */
  addedTo(trace: readonly ClusterEvent[]): readonly ClusterEvent[] {
    const isTold = trace.some(
      ({ kind, detail }) => kind === "role" || kind === "seen-leading" || detail.event === "become-leader",
    );
    if (isTold || this.#leaderships.length === 0) return trace;
    const roles = this.#leaderships.flatMap(({ node, from, until }) => [
      roleAt(from, node, true),
      ...(until === undefined ? [] : [roleAt(until, node, false)]),
    ]);
    return [...trace, ...roles].sort((a, b) => a.time - b.time);
  }

  #refuses(node: NodeId): void {
    this.#hasRefused = true;
    this.#refusing.add(node);
    this.#stepDown(node);
  }

  #elect(node: NodeId, since: Nanos): void {
    const last = this.#leaderships.at(-1);
    if (last?.node === node) return;
    const own = this.#leaderships.findLast((each) => each.node === node);
    const from = Math.max(since, last?.from ?? 0, own?.until ?? 0);
    if (last !== undefined) last.until = from;
    this.#leaderships.push({ node, from });
  }

  #stepDown(node: NodeId): void {
    const own = this.#leaderships.findLast((each) => each.node === node);
    if (own?.until !== undefined) own.isOver = true;
  }
}

function roleAt(time: Nanos, node: NodeId, leads: boolean): ClusterEvent {
  return { time, node, kind: "role", detail: { leads, term: 0, isInferred: true } };
}

/** Whether an event of a trace is an inferred change of role. */
export function isInferred({ kind, detail }: ClusterEvent): boolean {
  return kind === "role" && detail.isInferred === true;
}

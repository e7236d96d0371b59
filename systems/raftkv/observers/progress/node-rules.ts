/** All rules of progress for one incarnation of a node. */
import type { ClusterEvent } from "../../../../core/cluster.ts";
import type { Nanos, NodeId } from "../../../../core/history/op.ts";
import type { Disk } from "../../../../core/runtime/runtime.ts";
import type { LeaseId } from "../../../../workloads/etcd/client/request.ts";
import type { Node } from "../../node/node.ts";
import type { ProgressObserver, SessionObserver } from "../../node/observer.ts";
import type { Message } from "../../raft/message.ts";
import { ElectionRules } from "./elections.ts";
import { LeaseRules } from "./leases.ts";
import { ReadRules } from "./reads.ts";
import { ReplicationRules } from "./replication.ts";
import { RequestRules } from "./requests.ts";
import { SessionRules } from "./session.ts";
import { StorageRules } from "./storage.ts";
import { type Context, NEVER, SAMPLE, type Subject } from "./subject.ts";

/** After these, requests may be lost or have to wait. */
const UNREST = /^(become-|transfer-|config-applied|replication-probed|restored)/;

/** What a node is to call. `rules` gives its rules, once the node has been constructed. */
export function observerOf(rules: () => NodeRules, sample: (rules: NodeRules) => void): ProgressObserver {
  return {
    tick() {
      const own = rules();
      own.tick();
      if (own.ticks % SAMPLE === 0) sample(own);
    },
    received: (message) => rules().received(message),
    sent: (message) => rules().sent(message),
    accepted: (connection) => rules().accepted(connection),
    renewed: (id) => rules().renewed(id),
  };
}

export class NodeRules implements Subject {
  readonly name: NodeId;
  readonly node: Node;
  ticks = 0;
  steadySince: Nanos = NEVER;
  backlog = 0;
  /** When it was last seen not to be steady, on the calm clock. */
  unrest: Nanos = 0;
  readonly #context: Context;
  readonly #elections: ElectionRules;
  readonly #replication: ReplicationRules;
  readonly #requests: RequestRules;
  readonly #reads: ReadRules;
  readonly #leases: LeaseRules;
  readonly #storage: StorageRules;
  readonly #sessions = new Set<SessionRules>();

  constructor(context: Context, name: NodeId, node: Node, disk: Pick<Disk, "list">) {
    this.name = name;
    this.node = node;
    this.#context = context;
    this.#elections = new ElectionRules(context, this);
    this.#replication = new ReplicationRules(context, this);
    this.#requests = new RequestRules(context, this);
    this.#reads = new ReadRules(context, this);
    this.#leases = new LeaseRules(context, this);
    this.#storage = new StorageRules(context, this, disk);
  }

  received(message: Message): void {
    this.#elections.received(message);
    this.#replication.received(message);
    this.#requests.exchanged(message);
    this.#reads.received(message);
  }

  sent(message: Message): void {
    this.#elections.sent(message);
    this.#reads.sent(message);
    this.#requests.exchanged(message);
  }

  accepted(connection: { readonly buffered: number }): SessionObserver {
    const session = new SessionRules(this.#context, this, this.#requests, connection);
    this.#sessions.add(session);
    return session;
  }

  renewed(id: LeaseId): void {
    this.#leases.renewed(id);
  }

  event(event: ClusterEvent): void {
    const isShed = event.kind === "proposal-dropped" && String(event.detail.reason).startsWith("too-much");
    if (isShed) this.#requests.shed(String(event.detail.reason));
    if (isShed || UNREST.test(event.kind)) {
      this.unrest = this.#context.calm.now();
      this.steadySince = NEVER;
    }
    if (event.kind === "lease-expired") this.#leases.offered(String(event.detail.lease));
    this.#elections.event(event);
    this.#storage.event(event);
  }

  tick(): void {
    this.ticks++;
    this.#elections.tick();
  }

  /** `group`: the nodes that are free of faults together with this one; empty if it is not. */
  sample(group: readonly Subject[]): void {
    const status = this.node.raft.role === "leader" ? this.node.raft.status() : undefined;
    const held = this.node.holdings();
    let watches = 0;
    for (const session of this.#sessions) {
      if (session.open) session.sample();
      else this.#sessions.delete(session);
      watches += session.watches.size;
    }
    if (held.watches > watches)
      this.#context.report(
        "resource leak",
        `${this.name} holds ${held.watches} watches, and its clients have ${watches}.`,
      );
    this.#requests.sample(held.awaited);
    this.#replication.sample(group);
    this.#storage.sample(group.length > 0);
    if (status === undefined) return;
    this.#elections.sampleLeader(status);
    this.#replication.sampleLeader(status, group);
    this.#leases.sampleLeader();
  }
}

/** An operator's requests to an attached cluster. Its nodes are not the run's to end or wipe, so a removed one keeps running. */
import type { Abilities, Ability } from "../../core/cluster.ts";
import { NotInjectedError } from "../../core/fault.ts";
import type { Json, Nanos, NodeId } from "../../core/history/op.ts";
import { replicaNumber } from "../../core/plan/services.ts";
import type { ServiceContext } from "../../core/system.ts";
import { firstResponse, snapshotEvidence } from "../services/admin/requests.ts";
import { UnansweredRemovals } from "../services/admin/unanswered-removals.ts";
import type { NamedMember, OperatorRequests } from "../services/program.ts";
import type { AttachedSystem } from "./definition.ts";

export type Admin = OperatorRequests<ServiceContext>;

/** The requests that each ability needs. No member is removed that could not be added again. */
export const REQUESTS: ReadonlyMap<Ability, readonly (keyof Admin)[]> = new Map([
  ["snapshots", ["snapshot"]],
  ["transfers", ["transfer"]],
  ["memberChanges", ["remove", "add"]],
]);

/** Undefined for built-in systems and for services, whose requests are made for nodes that Faultline has started. */
export function adminOf(system: AttachedSystem & { readonly admin?: Admin }): Admin | undefined {
  return (system.tenancy ?? system.services) === undefined ? (system.admin ?? {}) : undefined;
}

export function abilitiesOf(admin: Admin = {}): Ability[] {
  return [...REQUESTS].flatMap(([ability, names]) => (names.every((name) => admin[name]) ? ability : []));
}

/** What an operator needs of the cluster. */
export interface Operated {
  /** The nodes that no fault holds. */
  running(): readonly NodeId[];
  leaders(): Promise<readonly NodeId[]>;
  endpoint(node: NodeId): Pick<NamedMember, "address" | "port">;
  send(
    node: NodeId,
    request: (context: ServiceContext) => Promise<unknown>,
    timeout?: Nanos,
  ): Promise<unknown>;
  /** Rejects unless a connection opens. */
  accepts(node: NodeId): Promise<void>;
  /** Tells the reaper which nodes may be no members. */
  noteAbsent(nodes: readonly NodeId[]): Promise<unknown>;
  /** Heals the other faults, and repeats `attempt` until it resolves or the patience ends. */
  insist(attempt: () => Promise<void>): Promise<void>;
}

export class Operator {
  /** The nodes whose removal was requested, and that have not been added since. */
  readonly absent = new Set<NodeId>();
  readonly #admin: Admin;
  readonly #cluster: Operated;
  /** The nodes of removals without an acknowledgement, which may take effect even after an addition. */
  readonly #doubtful = new Set<NodeId>();
  readonly #unanswered = new UnansweredRemovals();
  #removals: Promise<unknown> = Promise.resolve();
  #restored: Promise<void> | undefined;

  constructor(admin: Admin, cluster: Operated) {
    this.#admin = admin;
    this.#cluster = cluster;
  }

  /** Only those that the run's faults need, since the user has agreed to no others. */
  abilities(needs: ReadonlySet<Ability>): Abilities {
    const all: Abilities = {
      requests: { send: this.#cluster.send },
      snapshots: { take: (node) => this.#snapshot(node) },
      transfers: { transferLeader: (to, on) => this.#send("transfer", to, on) },
      memberChanges: {
        add: (node, _learner, on) => this.#add(node, on),
        remove: (node, on) => {
          const removal = this.#remove(node, on);
          this.#removals = Promise.allSettled([this.#removals, removal]);
          return removal;
        },
      },
    };
    return Object.fromEntries(Object.entries(all).filter(([ability]) => needs.has(ability as Ability)));
  }

  /** Adds the absent nodes, and refuses further removals. It never rejects: the reaper names those that stay absent. */
  restore(): Promise<void> {
    this.#restored ??= this.#removals.then(async () => {
      for (const node of this.absent) await this.#cluster.insist(() => this.#rejoin(node)).catch(() => {});
      for (const node of this.#doubtful) await this.#add(node).catch(() => {});
    });
    return this.#restored;
  }

  async #rejoin(node: NodeId): Promise<void> {
    if (this.absent.has(node)) await this.#add(node);
  }

  async #snapshot(node: NodeId): Promise<Json> {
    if (!this.#cluster.running().includes(node)) return null;
    return snapshotEvidence(this.#cluster.send(node, async (context) => this.#admin.snapshot?.(context)));
  }

  async #remove(node: NodeId, on?: NodeId): Promise<Json> {
    if (this.#restored !== undefined) throw new NotInjectedError("the run is ending");
    await this.#cluster.noteAbsent([...this.absent.add(node)]);
    return this.#send("remove", node, on).catch((error: unknown) => {
      this.#doubtful.add(node);
      throw error;
    });
  }

  /** A node that is down is not added, since the larger majority could be out of reach. */
  async #add(node: NodeId, on?: NodeId): Promise<Json> {
    await this.#cluster.accepts(node).catch(() => {
      throw new Error(`${node} is down, so it cannot be added; a removed node has to keep running`);
    });
    await this.#send("add", node, on);
    const added = this.#unanswered.added(node);
    if (added.mayLeave) this.#doubtful.add(node);
    this.absent.delete(node);
    await this.#cluster.noteAbsent([...this.absent]);
    return added;
  }

  async #send(request: "add" | "remove" | "transfer", name: NodeId, on?: NodeId): Promise<Json> {
    const { endpoint, leaders, running, send } = this.#cluster;
    const { address, port } = endpoint(name);
    const member: NamedMember = { name, id: replicaNumber(name), address, port };
    const ask = (node: NodeId): Promise<unknown> =>
      send(node, async (context) => this.#admin[request]?.(context, member));
    await firstResponse(
      on === undefined ? [...(await leaders()), ...running()] : [on],
      request === "remove" ? this.#unanswered.watched(name, ask) : ask,
    );
    return { member: name };
  }
}

/** A cluster of real nodes, as the runner and the faults see it. */

import type { Verdict } from "../../core/checker.ts";
import type { Abilities, Ability, Cluster } from "../../core/cluster.ts";
import type { NodeId, Process } from "../../core/history/op.ts";
import type { ServiceNodes } from "../../core/plan/services.ts";
import type { Tally } from "../../core/result/livelock/tally.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { ClientContext } from "../../core/system.ts";
import { administrationOf } from "../services/admin/abilities.ts";
import { compareStates } from "../services/admin/final-state.ts";
import { type LeaderSearch, newestClaim } from "../services/admin/leaders.ts";
import { TIMEOUT } from "../services/admin/requests.ts";
import { durablyBooted, entryOf } from "../services/services.ts";
import { machineAbilities } from "./machine-faults.ts";
import { delayLinks } from "./network/regions.ts";
import { backupStoreOf } from "./nodes/backups.ts";
import { boot } from "./nodes/boot.ts";
import type { Nodes } from "./nodes/nodes.ts";
import { Probes } from "./nodes/probes.ts";
import { type RealRecovery, recoveryOf } from "./recovery.ts";

const LOG_LINES = 15;

export class RealCluster<Api> implements Cluster<Api> {
  readonly nodes: readonly NodeId[];
  readonly services: readonly ServiceNodes[] | undefined;
  readonly entry: readonly NodeId[];
  readonly can: Abilities;
  readonly canIn: (service: string) => Abilities;
  readonly #nodes: Nodes;
  readonly #probes: Probes;
  readonly #recovery: RealRecovery;
  readonly #connect: (context: ClientContext) => Api;

  /** `lacks` returns the reason why an ability is missing here, or undefined. */
  constructor(
    nodes: Nodes,
    connect: (context: ClientContext) => Api,
    lacks: (ability: Ability) => string | undefined,
  ) {
    this.nodes = nodes.names;
    this.services = nodes.plan.services && nodes.services;
    this.entry = entryOf(nodes.services).nodes;
    this.#nodes = nodes;
    this.#probes = new Probes(nodes);
    this.#connect = connect;
    const admin = administrationOf(nodes, this.#probes, backupStoreOf(nodes));
    this.#recovery = recoveryOf(nodes, admin);
    this.canIn = admin.canIn;
    this.can = {
      ...machineAbilities(nodes, lacks),
      ...admin.can,
      activity: nodes.events.activity,
      recovery: this.#recovery,
      requests: this.#probes,
    };
  }

  async boot(): Promise<void> {
    const { regions, machines, services } = this.#nodes;
    if (regions !== undefined) await delayLinks(machines, regions, this.nodes);
    await boot(this.#nodes, this.#probes);
    for (const node of durablyBooted(services)) await machines.disks?.writeBack(node);
  }

  api(node: NodeId, process?: Process, servedBy?: (node: NodeId) => void): Api {
    const { plan, options } = this.#nodes;
    const context = {
      ...this.#probes.context(node, Math.round(plan.timeout * SECOND), process),
      ...(servedBy && { servedBy }),
    };
    // Clients belong to the system, whichever service they talk to.
    return this.#connect(this.services === undefined ? context : { ...context, plan, options });
  }

  /** Where the tester reaches a node; undefined if the node has no port. */
  urlOf(node: NodeId): string | undefined {
    const { services, service, nodes, port } = this.#probes.context(node);
    return port === 0 ? undefined : services[service]?.urls[nodes.indexOf(node)];
  }

  get tally(): Tally {
    return this.#nodes.events.tally;
  }

  get search(): LeaderSearch {
    return this.#probes.search;
  }

  /** Without `leads`, the last node that has logged its election leads as long as it lives. */
  async leaders(): Promise<readonly NodeId[]> {
    const { events, services } = this.#nodes;
    const { elected } = events;
    const isAsked = services.some(({ definition }) => definition.leads !== undefined);
    if (isAsked || elected === undefined || this.#nodes.get(elected).member.state === "dead")
      return this.#probes.leaders();
    return this.search.claimed([elected], [true]);
  }

  /** A node is sent a request only if its log does not say whether it leads. */
  apparentLeader(): Promise<NodeId | undefined> {
    const { claims, elected } = this.#nodes.events;
    return newestClaim(this.#nodes.running(), async (node) => {
      const { definition } = this.#nodes.get(node).service;
      if (claims.has(node) || definition.leads === undefined) return claims.get(node) ?? node === elected;
      return this.#probes.sendWithin(node, definition.leads.bind(definition), TIMEOUT);
    });
  }

  async ready(nodes: readonly NodeId[]): Promise<void> {
    await Promise.all(nodes.map((node) => this.#probes.ready(node, () => this.#recovery.help(node))));
  }

  whyUnready(node: NodeId): string | undefined {
    return this.#probes.errors.get(node);
  }

  /** Undefined if the system does not show the state of its nodes, or it could not be compared. */
  async compareStates(hurry?: AbortSignal): Promise<Verdict | undefined> {
    const { admin } = this.#nodes.system;
    return admin?.state && compareStates(this.#nodes, this.#probes, admin.state.bind(admin), hurry);
  }

  logOf(node: NodeId): readonly string[] {
    return this.#nodes.get(node).log.tail(LOG_LINES);
  }

  stop(): Promise<void> {
    return this.#nodes.stop();
  }
}

/** A cluster of real nodes, as the runner and the faults see it. */
import type { Abilities, Ability, Cluster } from "../../core/cluster.ts";
import type { NodeId, Process } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { ClientContext } from "../../core/system.ts";
import { adminAbilities } from "./admin.ts";
import { boot } from "./boot.ts";
import { machineAbilities } from "./machine-faults.ts";
import type { Nodes } from "./nodes.ts";
import { Probes } from "./probes.ts";
import { recoveryOf } from "./recovery.ts";

export class RealCluster<Api> implements Cluster<Api> {
  readonly nodes: readonly NodeId[];
  readonly can: Abilities;
  readonly #nodes: Nodes;
  readonly #probes: Probes;
  readonly #connect: (context: ClientContext) => Api;

  /** `lacks` says why something cannot be done here; undefined if it can. */
  constructor(
    nodes: Nodes,
    connect: (context: ClientContext) => Api,
    lacks: (ability: Ability) => string | undefined,
  ) {
    this.nodes = nodes.names;
    this.#nodes = nodes;
    this.#probes = new Probes(nodes);
    this.#connect = connect;
    const admin = adminAbilities(nodes, this.#probes);
    this.can = { ...machineAbilities(nodes, lacks), ...admin, recovery: recoveryOf(nodes, admin.members) };
  }

  boot(): Promise<void> {
    return boot(this.#nodes, this.#probes);
  }

  api(node: NodeId, process?: Process): Api {
    return this.#connect(this.#probes.context(node, Math.round(this.#nodes.plan.timeout * SECOND), process));
  }

  leaders(): Promise<readonly NodeId[]> {
    return this.#probes.leaders();
  }

  async ready(nodes: readonly NodeId[]): Promise<void> {
    await Promise.all(nodes.map((node) => this.#probes.ready(node)));
  }

  stop(): Promise<void> {
    return this.#nodes.stop();
  }
}

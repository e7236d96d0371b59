/**
 * A heal undoes its own fault, and nothing else.
 *
 * Links and CPU limits have a handle for each injection. Processes, clocks and disks have none: a `start`, a `reset` or a
 * `heal` of the backend repairs the node, whoever has damaged it. So each injector gets its own view of the cluster, which
 * remembers what that injector has done. This holds on every backend, and also for the faults that users write.
 */
import { isLasting } from "../../cluster/lasting-faults.ts";
import { viewOf } from "../../cluster/views.ts";
import type { Abilities, Backups, Cluster, DiskFault, Disks } from "../../cluster.ts";
import type { Json, NodeId } from "../../history/op.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { Halts, type Owner } from "./halts.ts";
import { Skews } from "./skews.ts";

/** For each injector, the nodes whose quota it has lowered. */
type Limited = Map<Owner, Set<NodeId>>;

export class Ownership {
  readonly #cluster: Cluster<unknown>;
  readonly #halts: Halts | undefined;
  readonly #skews: Skews | undefined;
  readonly #limited: Limited = new Map();
  /** For each injector, the faults that it has injected into the disk of each node. */
  readonly #disks: Map<NodeId, DiskFault[]>[] = [];

  constructor(cluster: Cluster<unknown>, runtime: Runtime) {
    const { processes, clocks } = cluster.can;
    this.#cluster = cluster;
    this.#halts = processes && new Halts(processes);
    this.#skews = clocks && new Skews(clocks, runtime);
  }

  /** Returns the cluster for a new injector. */
  view(): Cluster<unknown> {
    const [cluster, halts, skews, owner] = [this.#cluster, this.#halts, this.#skews, Symbol()];
    const { processes, power, clocks, disks } = cluster.can;
    const injected = new Map<NodeId, DiskFault[]>();
    this.#disks.push(injected);
    const faulty = (nodes: readonly NodeId[]): NodeId | undefined =>
      nodes.find((node) => this.#disks.some((each) => each !== injected && each.get(node)?.some(isLasting)));
    const operating = (can: Abilities, nodes: readonly NodeId[]): Abilities => ({
      ...can,
      ...(halts && can.backups && { backups: ownBackups(can.backups, halts, () => faulty(nodes)) }),
      ...(halts && restartsOf(can, halts, owner, this.#limited)),
    });
    const can: Abilities = {
      ...operating(cluster.can, cluster.nodes),
      ...(processes && halts && { processes: viewOf(processes, halts.processesOf(owner)) }),
      ...(power &&
        halts && { power: { off: (node) => halts.halt(owner, node, "down", () => power.off(node)) } }),
      ...(clocks && skews && { clocks: viewOf(clocks, skews.clocksOf(owner)) }),
      ...(disks && { disks: ownDisks(disks, injected) }),
    };
    const canIn = (service: string): Abilities =>
      operating(
        cluster.canIn?.(service) ?? {},
        cluster.services?.find(({ name }) => name === service)?.nodes ?? [],
      );
    return viewOf(cluster, { can, ...(cluster.canIn && { canIn }) });
  }

  /** Whether a fault keeps the node down or paused. */
  isHalted(node: NodeId): boolean {
    return this.#halts?.heldAgainst(Symbol(), node) !== undefined;
  }

  /** Before all faults are healed. No fault then has to wait for another, or to restore what the recovery has ended. */
  clear(): void {
    this.#halts?.clear();
    this.#skews?.clear();
    this.#limited.clear();
  }
}

/** A restore writes new data to every disk, and would have to end the faults of those disks first. */
function ownBackups(backups: Backups, halts: Halts, faulty: () => NodeId | undefined): Backups {
  const rollBack = backups.rollBack?.bind(backups);
  const restoring = (restore: () => Promise<Json>): Promise<Json> => {
    const node = faulty();
    return node === undefined
      ? halts.despite(restore)
      : Promise.reject(new Error(`another fault keeps the disk of ${node} faulty`));
  };
  return {
    restore: () => restoring(() => backups.restore()),
    ...(rollBack && { rollBack: (age) => restoring(() => rollBack(age)) }),
  };
}

function ownDisks(disks: Disks, injected: Map<NodeId, DiskFault[]>): Disks {
  const own = (node: NodeId): DiskFault[] => injected.get(node) ?? [];
  const inject = (node: NodeId, fault: DiskFault): Promise<Json> => {
    injected.set(node, [...own(node), fault]);
    return disks.inject(node, fault);
  };
  return viewOf(disks, {
    inject,
    ...(disks.effects && { effects: (node) => disks.effects?.(node, own(node)) ?? {} }),
    heal(node) {
      const healed = disks.heal(node, own(node));
      healed.then(
        () => injected.delete(node),
        () => {},
      );
      return healed;
    },
  });
}

/** The operations that start nodes inside the backend. */
function restartsOf(can: Abilities, halts: Halts, owner: Owner, limited: Limited): Abilities {
  const { members, memberChanges, upgrades, quotas } = can;
  const add = memberChanges?.add?.bind(memberChanges);
  /** A heal that is refused is tried again later. */
  const refusal = (node: NodeId): Promise<never> =>
    Promise.reject(new Error(`another fault keeps ${node} ${halts.heldAgainst(owner, node)}`));
  const unlessHeld =
    <Rest extends unknown[], Result>(start: (node: NodeId, ...rest: Rest) => Promise<Result>) =>
    (node: NodeId, ...rest: Rest): Promise<Result> =>
      halts.heldAgainst(owner, node) ? refusal(node) : start(node, ...rest);
  return {
    ...(members && { members: viewOf(members, { add: unlessHeld(members.add.bind(members)) }) }),
    ...(memberChanges && add && { memberChanges: viewOf(memberChanges, { add: unlessHeld(add) }) }),
    ...(upgrades && { upgrades: viewOf(upgrades, { replace: unlessHeld(upgrades.replace.bind(upgrades)) }) }),
    ...(quotas && {
      quotas: {
        limit: unlessHeld((node, room: number) => {
          limited.set(owner, (limited.get(owner) ?? new Set<NodeId>()).add(node));
          return quotas.limit(node, room);
        }),
        // A node that is down gets its usual quota without a restart.
        lift() {
          const kept = [...limited].flatMap(([other, nodes]) => (other === owner ? [] : [...nodes]));
          const lifted = [...(limited.get(owner) ?? [])].filter((node) => !kept.includes(node));
          const paused = lifted.find((node) => halts.heldAgainst(owner, node) === "paused");
          if (paused !== undefined) return refusal(paused);
          limited.delete(owner);
          return quotas.lift(kept);
        },
      },
    }),
  };
}

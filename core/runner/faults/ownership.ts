/**
 * A heal undoes its own fault, and nothing else.
 *
 * Links and CPU limits have a handle for each injection. Processes, clocks and disks have none: a `start`, a `reset` or a
 * `heal` of the backend repairs the node, whoever has damaged it. So each injector gets its own view of the cluster, which
 * remembers what that injector has done. This holds on every backend, and also for the faults that users write.
 */
import { viewOf } from "../../cluster/views.ts";
import type { Abilities, Cluster, DiskFault, Disks } from "../../cluster.ts";
import type { Json, NodeId } from "../../history/op.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { Halts, type Owner } from "./halts.ts";
import { Skews } from "./skews.ts";

export class Ownership {
  readonly #cluster: Cluster<unknown>;
  readonly #halts: Halts | undefined;
  readonly #skews: Skews | undefined;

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
    const limited = new Set<NodeId>();
    const operating = (can: Abilities): Abilities => ({
      ...can,
      ...(halts && restartsOf(can, halts, owner, limited)),
    });
    const can: Abilities = {
      ...operating(cluster.can),
      ...(processes && halts && { processes: viewOf(processes, halts.processesOf(owner)) }),
      ...(power &&
        halts && { power: { off: (node) => halts.halt(owner, node, "down", () => power.off(node)) } }),
      ...(clocks && skews && { clocks: viewOf(clocks, skews.clocksOf(owner)) }),
      ...(disks && { disks: ownDisks(disks) }),
    };
    const canIn = (service: string): Abilities => operating(cluster.canIn?.(service) ?? {});
    return viewOf(cluster, { can, ...(cluster.canIn && { canIn }) });
  }

  /** Before all faults are healed. No fault then has to wait for another, or to restore what the recovery has ended. */
  clear(): void {
    this.#halts?.clear();
    this.#skews?.clear();
  }
}

function ownDisks(disks: Disks): Disks {
  const injected = new Map<NodeId, DiskFault[]>();
  const own = (node: NodeId): DiskFault[] => injected.get(node) ?? [];
  const inject = (node: NodeId, fault: DiskFault): Promise<Json> => {
    injected.set(node, [...own(node), fault]);
    return disks.spoil(node, fault);
  };
  return viewOf(disks, {
    inject,
    spoil: inject,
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

/** The operations that start nodes inside the backend. `limited` are the nodes whose quota the owner has lowered. */
function restartsOf(can: Abilities, halts: Halts, owner: Owner, limited: Set<NodeId>): Abilities {
  const { members, memberChanges, upgrades, quotas, backups } = can;
  const [add, rollBack] = [memberChanges?.add?.bind(memberChanges), backups?.rollBack?.bind(backups)];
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
          limited.add(node);
          return quotas.limit(node, room);
        }),
        // A node that is down gets its usual quota without a restart.
        lift() {
          const paused = [...limited].find((node) => halts.heldAgainst(owner, node) === "paused");
          if (paused !== undefined) return refusal(paused);
          limited.clear();
          return quotas.lift();
        },
      },
    }),
    ...(backups && {
      backups: {
        restore: () => halts.despite(() => backups.restore()),
        ...(rollBack && { rollBack: (age) => halts.despite(() => rollBack(age)) }),
      },
    }),
  };
}

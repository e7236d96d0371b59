/**
 * Faults that take a member away for good, until their heal brings a new one. Two of them at once leave one member of
 * three, which can never change the membership again: no Raft store survives that.
 */
import { originOf } from "../../core/cluster/views.ts";
import type { Cluster } from "../../core/cluster.ts";
import { type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import type { Damage } from "../spans.ts";

/** With so many nodes, a majority is left when one is removed and another is lost. */
const ROOM_FOR_TWO = 4;

const absences = new WeakMap<object, number>();
/** Those whose newest member has not been seen at work yet. */
const unsettled = new WeakSet<object>();
const SETTLING = 2 * SECOND;

/** Does `begin`, unless the cluster cannot spare another member; the member counts as absent until the heal is done. */
export async function withAbsence(cluster: Cluster<unknown>, begin: () => Promise<Damage>): Promise<Damage> {
  const count = (change: number) =>
    absences.set(originOf(cluster), (absences.get(originOf(cluster)) ?? 0) + change);
  if ((absences.get(originOf(cluster)) ?? 0) > 0 && cluster.nodes.length < ROOM_FOR_TWO)
    throw new Error("a member is missing already, so no other can be removed");
  const damage = await begin();
  count(1);
  return {
    evidence: damage.evidence,
    async heal() {
      const healed = await damage.heal();
      count(-1);
      unsettled.add(originOf(cluster));
      return healed;
    },
  };
}

/**
 * Rejects unless every node has served a write since the last change of membership. Until then the new member may be
 * empty and another may not know of it, so that the loss of a third leaves no quorum.
 */
export async function requireSettled(cluster: Cluster<unknown>, runtime: Runtime): Promise<void> {
  if (!unsettled.has(originOf(cluster))) return;
  await new Promise<void>((resolve, reject) => {
    const timer = runtime.timer(SETTLING, () =>
      reject(new Error("not all nodes serve since the last member joined")),
    );
    cluster.ready(cluster.nodes).then(() => resolve(timer.cancel()), reject);
  });
  unsettled.delete(originOf(cluster));
}

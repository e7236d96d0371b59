/**
 * Faults that take a member away for good, until their heal brings a new one. Two of them at once leave one member of
 * three, which can never change the membership again: no Raft store survives that.
 */
import type { Cluster } from "../../core/cluster.ts";
import type { Damage } from "../spans.ts";

/** With so many nodes, a majority is left when one is removed and another is lost. */
const ROOM_FOR_TWO = 4;

const absences = new WeakMap<Cluster<unknown>, number>();

/** Does `begin`, unless the cluster cannot spare another member; the member counts as absent until the heal is done. */
export async function withAbsence(cluster: Cluster<unknown>, begin: () => Promise<Damage>): Promise<Damage> {
  const count = (change: number) => absences.set(cluster, (absences.get(cluster) ?? 0) + change);
  if ((absences.get(cluster) ?? 0) > 0 && cluster.nodes.length < ROOM_FOR_TWO)
    throw new Error("a member is missing already: none can be spared");
  const damage = await begin();
  count(1);
  return {
    evidence: damage.evidence,
    async heal() {
      const healed = await damage.heal();
      count(-1);
      return healed;
    },
  };
}

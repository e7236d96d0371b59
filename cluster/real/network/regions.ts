/** The round trips of a plan's regions on real links. Not among the run's link faults, so no recovery heals them. */
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { CLIENTS, type Regions } from "../../../core/plan/regions.ts";
import type { Machines } from "../machines.ts";

/**
 * Half a round trip each way between nodes. Clients get all of it on the way back: where the tester's requests enter
 * through a tunnel, they pass no port at which they could be delayed.
 */
export async function delayLinks(
  { links }: Machines,
  regions: Regions,
  nodes: readonly NodeId[],
): Promise<void> {
  if (links === undefined) throw new Error("these machines cannot delay packets");
  const byDelay = new Map<Nanos, (readonly [NodeId, NodeId])[]>();
  for (const from of nodes)
    for (const to of [...nodes, CLIENTS]) {
      const delay = Math.round(regions.roundTrip(from, to) / (to === CLIENTS ? 1 : 2));
      if (delay > 0) byDelay.set(delay, [...(byDelay.get(delay) ?? []), [from, to]]);
    }
  for (const [delay, pairs] of byDelay) await links.inject(pairs, { delay });
}

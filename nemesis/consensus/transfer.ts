/** Transfers of leadership. */

import { abilityOf, linksOf } from "../../core/cluster/abilities.ts";
import type { Cluster, Transfers } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { rosterOf } from "../../core/runner/members.ts";
import { MILLISECOND, type Runtime, SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { cutBetween, cutTowards, written } from "../network/partition.ts";
import { goOn, type Healed, spanFault, total } from "../spans.ts";
import { oneOfTarget } from "../targets.ts";
import { askedNode, attempt, briefly, candidatesOf } from "./requests.ts";

/** A store may accept a transfer first, and then take this long to hand over. */
const HANDOVER: Nanos = 2 * SECOND;
const LOOK: Nanos = 50 * MILLISECOND;

function transfersOf(cluster: Cluster<unknown>): Transfers {
  return cluster.can.members ?? abilityOf(cluster, "transfers");
}

/**
 * Whether the leadership soon passes to the target. Some stores choose another successor, which counts unless the old
 * leader is down. If a store never names its leader, the accepted request is all that can be known.
 */
async function isHandedOver(
  cluster: Cluster<unknown>,
  runtime: Runtime,
  from: NodeId | undefined,
  to: NodeId,
): Promise<boolean> {
  const deadline = runtime.clock.monotonic() + HANDOVER;
  for (;;) {
    const isLast = runtime.clock.monotonic() >= deadline;
    const leaders = await cluster.leaders();
    if (leaders.includes(to) || cluster.search?.isInVain) return true;
    const isUp = from !== undefined && (cluster.can.processes?.state(from) ?? "running") === "running";
    if (isUp && leaders.length > 0 && !leaders.includes(from)) return true;
    if (isLast) return false;
    await wait(runtime, LOOK);
  }
}

export const transfer: Fault = spanFault({
  name: "transfer",
  summary: "transfers leadership",
  needs: ["transfers"],
  leastNodes: 2,
  colour: "#1abc9c",
  stretch: 0.2,
  draw: () => ({}),
  async begin(cluster, value, random, runtime) {
    const named = (await candidatesOf(value, cluster, random)) ?? rosterOf(cluster).members;
    const on = askedNode(value);
    const leaders = await cluster.leaders();
    // A node that is cut off may still take itself for the leader.
    const leader = leaders.find((node) => node === on) ?? leaders[0];
    const others = named.filter((node) => node !== leader);
    const to = oneOfTarget(value, others.length > 0 ? others : named, random);
    const request = transfersOf(cluster).transferLeader(to, on);
    const effect = await (on === undefined ? request : briefly(request, runtime));
    let obstacle = to === leader ? "its target was the leader already" : undefined;
    const evidence = { to, effect, ...(on && { on }), ...(obstacle && { obstacle }), instant: true };
    // The look begins at once, since the leadership may have come back by the time of the heal.
    const looked = goOn(async () => {
      if (obstacle === undefined && on === undefined && !(await isHandedOver(cluster, runtime, leader, to)))
        obstacle = "the leadership was not handed over";
    });
    return {
      evidence,
      async heal(): Promise<Healed> {
        await looked();
        return obstacle === undefined ? { evidence: {}, hits: 1 } : { evidence: { obstacle }, hits: 0 };
      },
    };
  },
});

/**
 * A leadership transfer that is likely to fail: the leader must notice that, and continue. With `deaf`, the leader's
 * own messages still arrive. The transfer then succeeds without its knowledge, sooner than any election could, and it
 * must not rely on its lease.
 */
export const transferCut: Fault = spanFault({
  name: "transfer-cut",
  summary: "transfers leadership, and isolates the old or the new leader meanwhile",
  needs: ["transfers", "links"],
  leastNodes: 3,
  colour: "#117a65",
  stretch: 0.3,
  draw(random) {
    const whom = random.pick(["successor", "successor", "leader"]);
    return random.fork("deaf").chance(0.3) ? { whom: "leader", deaf: true } : { whom };
  },
  async begin(cluster, value, random) {
    const [leader] = await cluster.leaders();
    if (leader === undefined) throw new Error("there is no leader");
    const successor = random.pick(rosterOf(cluster).members.filter((node) => node !== leader));
    const victim = value.whom === "leader" ? leader : successor;
    const transferred = attempt(transfersOf(cluster).transferLeader(successor));
    const pairs =
      value.deaf === true ? cutTowards(cluster.nodes, [victim]) : cutBetween([victim], cluster.nodes);
    const cut = await linksOf(cluster).inject(pairs, { cut: true });
    return {
      evidence: { leader, successor, cut: written(pairs) },
      async heal() {
        const hits = total(await cut.heal());
        return { evidence: { effect: await transferred }, hits };
      },
    };
  },
});

/** Transfers of leadership. */

import { abilityOf, linksOf } from "../../core/cluster/abilities.ts";
import type { Cluster, Transfers } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import type { Nanos } from "../../core/history/op.ts";
import { rosterOf } from "../../core/runner/members.ts";
import { MILLISECOND, SECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import { cutBetween, cutTowards, written } from "../network/partition.ts";
import { type Healed, spanFault, total } from "../spans.ts";
import { oneOfTarget } from "../targets.ts";
import { askedNode, attempt, briefly, candidatesOf } from "./requests.ts";

/** A store may accept a transfer first, and then take this long to hand over. */
const HANDOVER: Nanos = 2 * SECOND;
const LOOK: Nanos = 50 * MILLISECOND;

function transfersOf(cluster: Cluster<unknown>): Transfers {
  return cluster.can.members ?? abilityOf(cluster, "transfers");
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
    const accepted = runtime.clock.monotonic();
    const stillLeads = async (): Promise<boolean> => String(await cluster.leaders()) === leader;
    let isPending = on === undefined && (await stillLeads());
    // By the time of the heal, the leadership may have come back, as after a kill of the successor.
    let isHealed = false;
    const awaitHandover = async (): Promise<void> => {
      while (isPending && to !== leader && runtime.clock.monotonic() - accepted < HANDOVER) {
        await wait(runtime, LOOK);
        if (isHealed) return;
        isPending = !(await cluster.leaders()).includes(to);
      }
    };
    awaitHandover().catch(() => {});
    const vain = to === leader && { obstacle: "its target was the leader already" };
    return {
      evidence: { to, effect, ...(on && { on }), ...vain, instant: true },
      async heal(): Promise<Healed> {
        isHealed = true;
        if (vain) return { evidence: vain, hits: 0 };
        const isOverdue = isPending && runtime.clock.monotonic() - accepted >= HANDOVER;
        if (isOverdue && (await stillLeads()))
          return { evidence: { obstacle: "the leader stayed the same" }, hits: 0 };
        return { evidence: {}, hits: 1 };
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

/** A fault in which a store reaches its quota, and has to refuse writes without applying them. */

import { abilityOf } from "../../core/cluster/abilities.ts";
import type { Fault } from "../../core/fault.ts";
import { asGiven } from "../../core/runner/faults/unused.ts";
import { spanFault } from "../spans.ts";
import { drawTarget, resolveTarget } from "../targets.ts";

export const quota: Fault = spanFault({
  name: "quota",
  summary:
    "restarts nodes with a quota that their data is about to reach; healing lifts it and clears alarms",
  needs: ["quotas"],
  colour: "#7e5109",
  stretch: 2,
  draw: (random, options) => ({
    target: drawTarget(random, options, ["one", "all", "all"]),
    room: random.pick([0, 1_000, 1_000, 5_000]),
  }),
  async begin(cluster, value, random) {
    const quotas = abilityOf(cluster, "quotas");
    const nodes = await resolveTarget(String(value.target), cluster, random);
    // The nodes that were limited must be healed, even if another node was down.
    const outcomes = await Promise.allSettled(nodes.map((node) => quotas.limit(node, Number(value.room))));
    return {
      evidence: { ...asGiven(value), limited: nodes.filter((_, i) => outcomes[i]?.status === "fulfilled") },
      async heal() {
        const exceeded = await quotas.lift();
        return { evidence: { exceeded }, hits: exceeded ? 1 : 0 };
      },
    };
  },
});

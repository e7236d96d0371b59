/** The recovery phase: the nodes that the system needs are healed, and cut off from those that stay broken. */

import type { LinkHandle, Recovery } from "../../core/cluster.ts";
import type { NodeId } from "../../core/history/op.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import type { Administration } from "../services/admin/abilities.ts";
import { Caretaker } from "../services/admin/recovery.ts";
import { tracedClocks } from "./clock/traced.ts";
import type { Nodes } from "./nodes/nodes.ts";

export interface RealRecovery extends Recovery {
  /** Does what an operator would for a node that does not serve, once the recovery has begun. */
  help(node: NodeId): Promise<void>;
}

export function recoveryOf(nodes: Nodes, admin: Administration): RealRecovery {
  const { machines, names } = nodes;
  let isolation: LinkHandle | undefined;
  const caretaker = new Caretaker(nodes, admin);
  return {
    bound: 15 * nodes.failover + 30 * SECOND,
    patience: 3 * nodes.failover + 2 * SECOND,
    hasCrashed: () => nodes.ends.some(({ kind }) => kind === "crash"),
    help: (node) => caretaker.help(node),
    async healCore() {
      const core = await caretaker.chooseCore();
      for (const node of core) nodes.core.add(node);
      for (const fault of nodes.linkFaults) await fault.heal();
      for (const node of core) {
        await nodes.resume(node);
        await tracedClocks(nodes.clocks, nodes.runtime).reset(node);
        await nodes.endDiskFaults(node);
        await nodes.start(node);
      }
      const outside = names.filter((node) => !nodes.core.has(node));
      const pairs = core.flatMap((a) => outside.flatMap((b) => [[a, b] as const, [b, a] as const]));
      if (pairs.length > 0) isolation = await machines.links?.inject(pairs, { cut: true });
      return { core };
    },
    async releaseCore() {
      caretaker.begin();
      await isolation?.heal();
      isolation = undefined;
      nodes.core.clear();
    },
  };
}

/** Says what Faultline's own disks have refused. A node that fails afterwards may work on a real disk. */

import type { Handicap } from "../../../core/result/hindered.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import type { Nodes } from "../nodes/nodes.ts";

/** The disks and the run have different clocks. */
const MARGIN_MS = 100;

/** One sentence, or none if the disks have refused nothing. */
export function refusalsInWords({ machines }: Nodes): string[] {
  const refusals = machines.disks?.refusals ?? [];
  const list = refusals.map(({ disk, operation }) => `${operation} on ${disk}`).join(", ");
  return list === ""
    ? []
    : [
        `The disk that Faultline mounts for faults of disks and power has refused ${list}, which a real disk supports.`,
      ];
}

export function handicapOf(nodes: Nodes): Handicap | undefined {
  const [first] = nodes.machines.disks?.refusals ?? [];
  if (first === undefined) return undefined;
  return {
    since: nodes.now() - (Date.now() - first.at + MARGIN_MS) * MILLISECOND,
    reason: `a node has failed after Faultline's disk refused ${first.operation} on ${first.disk}, so crashes and outages do not count; turn off the program's use of that operation, or leave out the faults of disks and power`,
  };
}

/** Where the threads that stalls have held stood still, and for how long. */
import type { ClusterEvent } from "../../../core/cluster.ts";
import { holdsIn } from "../../../core/timeline/holds.ts";
import { lasting } from "../../html/format.ts";

/** A random run may have many stalls, and the last ones are nearest to its failure. */
const MOST_DESCRIBED = 2;

/** A sentence for each of the last stalls: "n1's thread stood still for 2.1 s before fsync in main.save, log.go:31". */
export function describeStalls(trace: readonly ClusterEvent[]): string[] {
  return holdsIn(trace)
    .slice(-MOST_DESCRIBED)
    .map(({ held: { node, time, detail }, released }) => {
      const length = released === undefined ? "until the run ended" : `for ${lasting(released.time - time)}`;
      const place = `${detail.call} in ${detail.in}${detail.source === undefined ? "" : `, ${detail.source}`}`;
      return detail.isCallback === true
        ? `${node}'s callback was held back ${length} at ${place}`
        : `${node}'s thread stood still ${length} before ${place}`;
    });
}

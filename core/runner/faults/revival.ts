/**
 * A node may give up over a disk error after its disk was healed: the error was on its way, or the node was frozen. No
 * heal is left to start it then, so recovery does.
 */
import type { Processes } from "../../cluster.ts";
import type { NodeId } from "../../history/op.ts";
import { type Runtime, SECOND } from "../../runtime/runtime.ts";

/**
 * Starts each of `nodes` that is found dead, but only once: one that cannot run on a sound disk has not recovered. The
 * function returned ends that, and gives those that were started.
 */
export function reviveOnce(
  processes: Processes,
  nodes: readonly NodeId[],
  runtime: Runtime,
): () => readonly NodeId[] {
  const revived: NodeId[] = [];
  const look = (): void => {
    for (const node of nodes) {
      if (revived.includes(node) || processes.state(node) !== "dead") continue;
      revived.push(node);
      // If it does not start, it does not serve either, which is what counts.
      processes.start(node).catch(() => undefined);
    }
    timer = runtime.timer(SECOND, look);
  };
  let timer = runtime.timer(SECOND, look);
  return () => {
    timer.cancel();
    return revived;
  };
}

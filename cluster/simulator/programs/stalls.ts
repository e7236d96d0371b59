/** The ability `stalls` of a cluster of programs. Each kind of node has a watcher, and this file adds what they share. */
import type { NodeId } from "../../../core/history/op.ts";
import {
  type Stalls,
  type StallWatcher,
  THREAD_HELD,
  THREAD_RELEASED,
} from "../../../core/runtime/stalls.ts";
import type { Machines } from "../machines.ts";

/** Writes each stall into the trace, and ends it when its node dies. */
export function stallsOf(machines: Machines, watchers: readonly StallWatcher[]): Stalls {
  const { world } = machines;
  const watcherOf = (node: NodeId): StallWatcher | undefined => watchers.find((each) => each.covers(node));
  let count = 0;
  return {
    covers: (node) => watcherOf(node) !== undefined,
    watch(node, holds, ended) {
      const [watcher, hold] = [watcherOf(node), count++];
      let unsubscribe: (() => void) | undefined;
      const end = (): void => {
        if (unsubscribe === undefined) return;
        unsubscribe();
        unsubscribe = undefined;
        machines.note({ time: world.now, node, kind: THREAD_RELEASED, detail: { hold } });
        ended?.();
      };
      const release = watcher?.watch(node, (point) => {
        if (!holds(point)) return false;
        const place = { call: point.call, in: point.in, ...(point.source && { source: point.source }) };
        const detail = { hold, ...place, ...(!watcher.holdsThreads && { isCallback: true }) };
        machines.note({ time: world.now, node, kind: THREAD_HELD, detail });
        unsubscribe = world.onTrace((event) => {
          if (event.node === node && (event.kind === "process-ended" || event.kind === "power-lost")) end();
        });
        return true;
      });
      return () => {
        end();
        release?.();
      };
    },
  };
}

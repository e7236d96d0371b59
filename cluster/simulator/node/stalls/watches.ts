/** The watches for stall points on the guests of one run. */
import type { NodeId } from "../../../../core/history/op.ts";
import type { StallPoint, StallWatcher } from "../../../../core/runtime/stalls.ts";

interface Watch {
  readonly node: NodeId;
  readonly holds: (point: StallPoint) => boolean;
  release?: () => void;
}

export class Watches implements Pick<StallWatcher, "watch"> {
  /** Set in a run that may begin a watch, which then also sees the completions that were requested before it began. */
  isExpected = false;
  /** The watches that hold nothing yet. */
  readonly #open = new Set<Watch>();

  watch(node: NodeId, holds: Watch["holds"]): () => void {
    const watch: Watch = { node, holds };
    this.#open.add(watch);
    return () => {
      const { release } = watch;
      this.#open.delete(watch);
      delete watch.release;
      release?.();
    };
  }

  isWatched(node: NodeId): boolean {
    if (this.#open.size > 0) for (const watch of this.#open) if (watch.node === node) return true;
    return false;
  }

  /** Whether a watch holds what has arrived at the point. If so, `release` is called when that watch ends. */
  holds(node: NodeId, point: StallPoint, release: () => void): boolean {
    for (const watch of this.#open)
      if (watch.node === node && watch.holds(point) && this.#open.delete(watch)) {
        watch.release = release;
        return true;
      }
    return false;
  }
}

/** Holds one thread of a Go program before a system call or a clock read, while the others run and time passes. */
import type { StallPoint } from "../../../../core/runtime/stalls.ts";
import type { GoTables } from "../go/binary.ts";
import { knownTablesOf, stallPointOf } from "../go/stall-points.ts";
import type { Process } from "./process.ts";
import type { Thread, Wait } from "./thread.ts";

interface Watch {
  readonly holds: (point: StallPoint) => boolean;
  isOver: boolean;
  /** Set once it holds a thread. */
  wake?: () => void;
}

/** The watches of one node. They outlast its kernels. */
export class StallWatches {
  /** Those that hold no thread yet. */
  readonly #looking = new Set<Watch>();
  readonly #tables = new WeakMap<Process, GoTables | undefined>();

  /** Whether every call and every clock read has to stop. */
  get isLooking(): boolean {
    return this.#looking.size > 0;
  }

  add(holds: Watch["holds"]): () => void {
    const watch: Watch = { holds, isOver: false };
    this.#looking.add(watch);
    return () => {
      this.#looking.delete(watch);
      watch.isOver = true;
      watch.wake?.();
    };
  }

  /** Returns what the thread has to wait for before its call, if it is held. No signal ends that wait. */
  before({ task, process, kernel }: Thread): Wait | undefined {
    // Go's runtime starts a second thread before any code of the program, and a shell that has yet to exec has only one.
    if (task.isAhead || process.threads.size < 2) return undefined;
    if (!this.#tables.has(process)) this.#tables.set(process, knownTablesOf(task));
    const tables = this.#tables.get(process);
    const point = tables && stallPointOf(task, tables);
    const watch = point && [...this.#looking].find(({ holds }) => holds(point));
    if (watch === undefined) return undefined;
    this.#looking.delete(watch);
    watch.wake = () => kernel.wake();
    return { until: () => watch.isOver };
  }
}

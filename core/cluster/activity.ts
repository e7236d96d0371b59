/**
 * The activity of any node, whatever its system: it receives a message, syncs a file, logs a line. Faults can be aimed
 * at it.
 */
import type { SystemCall, SystemCalls } from "../cluster.ts";
import type { NodeId } from "../history/op.ts";
import { template } from "./template.ts";

/** The name of the activity that is a line of the log. */
export const LOG_LINE = "log";
/** The limit on remembered log templates, since a system may print unique words forever. */
const MOST_TEMPLATES = 1_000;

type Listener = (call: SystemCall) => void;
const watchers = new WeakSet<Listener>();

/** Marks a listener that injects no fault, so that the simulator makes the same run as without it. */
export function onlyWatching(listener: Listener): Listener {
  watchers.add(listener);
  return listener;
}

export function mayInject(listener: Listener): boolean {
  return !watchers.has(listener);
}

/** Reports each line of a log the first time that any node prints one like it. */
export class NewLogLines implements SystemCalls {
  readonly #seen = new Set<string>();
  readonly #listeners = new Set<(call: SystemCall) => void>();

  subscribe(listener: (call: SystemCall) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  add(node: NodeId, line: string): void {
    if (this.#seen.size === MOST_TEMPLATES) return;
    const target = template(line);
    if (this.#seen.has(target)) return;
    this.#seen.add(target);
    for (const listener of [...this.#listeners]) listener({ node, name: LOG_LINE, target });
  }
}

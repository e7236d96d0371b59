/** Since when an operation has kept failing: on every node, on its own node, or for its own key on that node. */
import type { Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";

/** Follows operations in the order of their invocations. A success ends the streaks to which it belongs. */
export class Streaks {
  readonly #since = new Map<string, Nanos>();

  /** Returns when the longest streak of this operation began, or undefined if the operation succeeded. */
  add(operation: Operation): Nanos | undefined {
    const { type, f, key, invokeTime } = operation;
    const names = [f, onNode(operation), `${onNode(operation)}\n${key}`];
    if (type !== "ok") return Math.min(...names.map((name) => this.#since.getOrInsert(name, invokeTime)));
    for (const name of names) this.#since.delete(name);
    return undefined;
  }

  /** Whether the last operation of this kind on this node has failed. */
  isOpen(operation: Operation): boolean {
    return this.#since.has(onNode(operation));
  }
}

function onNode({ f, askedNode }: Operation): string {
  return `${f}\n${askedNode}`;
}

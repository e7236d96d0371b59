/**
 * A request to remove a member that got no response may take effect at any later time, for example when a partition
 * heals and a follower's forwarded request arrives. If members keep their names, that request undoes a later addition.
 */
import type { NodeId } from "../../../core/history/op.ts";
import { classify, isResponse } from "../../../core/result/error-kinds.ts";

export class UnansweredRemovals {
  /** For each node, how many requests for its removal have no known outcome. */
  readonly #open = new Map<NodeId, number>();
  /** The nodes whose removal was requested since their last addition. */
  readonly #requested = new Set<NodeId>();

  /** Wraps the request that removes `node`. Each call of the result is one attempt. */
  watched<Context, T>(node: NodeId, request: (context: Context) => Promise<T>): typeof request {
    this.#requested.add(node);
    return async (context) => {
      this.#count(node, 1);
      try {
        const result = await request(context);
        this.#count(node, -1);
        return result;
      } catch (error) {
        if (isRefusal(error)) this.#count(node, -1);
        throw error;
      }
    };
  }

  /**
   * The evidence of an acknowledged addition. If it has `mayLeave`, the fault repeats the addition once all faults are
   * healed, and that repetition ends the doubt.
   */
  added(node: NodeId): { readonly member: NodeId; readonly mayLeave?: true } {
    if (!this.#requested.delete(node)) this.#open.delete(node);
    return { member: node, ...((this.#open.get(node) ?? 0) > 0 && { mayLeave: true }) };
  }

  #count(node: NodeId, change: number): void {
    this.#open.set(node, Math.max(0, (this.#open.get(node) ?? 0) + change));
  }
}

/** A node that responds with 502 or 504 has passed the request on, and has had no response itself. */
function isRefusal(thrown: unknown): boolean {
  const outcome = { type: "info", error: String(thrown) };
  if (/\bECONNREFUSED\b/.test(outcome.error)) return true;
  return isResponse(outcome) && ![502, 504].includes(classify(outcome, false).status ?? 0);
}

/** What each fault has done to each node's clock. The skews of several faults add up, and a reset takes back only one. */
import type { Clocks } from "../../cluster.ts";
import type { Json, Nanos, NodeId } from "../../history/op.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { sumOf } from "../../statistics.ts";
import type { Owner } from "./halts.ts";

interface Skew {
  /** How far the fault had moved the clock at the time `since`. */
  readonly offset: Nanos;
  readonly rate: number;
  readonly since: Nanos;
}

export class Skews {
  readonly #clocks: Clocks;
  readonly #runtime: Runtime;
  readonly #skews = new Map<NodeId, Map<Owner, Skew>>();

  constructor(clocks: Clocks, runtime: Runtime) {
    this.#clocks = clocks;
    this.#runtime = runtime;
  }

  /** The clocks as one fault sees them. */
  clocksOf(owner: Owner): Partial<Clocks> {
    return {
      jump: (node, by) => {
        const skew = this.#take(owner, node);
        this.#on(node).set(owner, { ...skew, offset: skew.offset + by });
        return this.#clocks.jump(node, by);
      },
      drift: (node, rate) => {
        const skew = this.#take(owner, node);
        const total = rate + this.#gain(node);
        this.#on(node).set(owner, { ...skew, rate });
        return this.#clocks.drift(node, total);
      },
      reset: (node) => {
        const skew = this.#take(owner, node);
        return this.#on(node).size === 0 ? this.#clocks.reset(node) : this.#undo(node, skew);
      },
    };
  }

  clear(): void {
    this.#skews.clear();
  }

  async #undo(node: NodeId, { offset, rate }: Skew): Promise<Json> {
    if (rate !== 1) await this.#clocks.drift(node, 1 + this.#gain(node));
    return offset === 0 ? null : this.#clocks.jump(node, -offset);
  }

  /** Removes the fault's skew from the node's list, and returns it as of now. */
  #take(owner: Owner, node: NodeId): Skew {
    const now = this.#runtime.clock.monotonic();
    const { offset = 0, rate = 1, since = now } = this.#on(node).get(owner) ?? {};
    this.#on(node).delete(owner);
    return { offset: offset + Math.round((rate - 1) * (now - since)), rate, since: now };
  }

  /** How much faster than true time the listed faults make the clock run. */
  #gain(node: NodeId): number {
    return sumOf([...this.#on(node).values()].map(({ rate }) => rate - 1));
  }

  #on(node: NodeId): Map<Owner, Skew> {
    const skews = this.#skews.get(node) ?? new Map<Owner, Skew>();
    this.#skews.set(node, skews);
    return skews;
  }
}

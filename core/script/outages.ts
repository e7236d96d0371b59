/**
 * How long a step waits for service that the store does not owe.
 *
 * Without further settings, a step waits for the whole bound, and the run then ends without a verdict. With the plan's
 * `outageWait`, the step waits only that long, and the script goes on. The steps after it hardly wait at all, until a fault
 * starts or ends. Nor do steps wait while one of the plan's `essentialNodes` is away. None of this shortens a wait for
 * service that is owed, so it hides no violation.
 */
import type { Nanos, NodeId } from "../history/op.ts";
import { SECOND } from "../runtime/runtime.ts";
import type { Damage } from "./damage.ts";
import type { Feed } from "./feed.ts";
import { STEP_UNSERVED } from "./position.ts";
import type { Scene } from "./scene.ts";

/** Long enough to ask each node, in case the store serves after all. */
const ONE_ATTEMPT: Nanos = SECOND / 2;

export class Outages {
  /** How often a step has gone on without service. */
  excuses = 0;
  readonly #scene: Scene;
  readonly #damage: Damage;
  readonly #feed: Feed;
  /** The last event of the nemesis before a step went on without service. */
  #unservedAfter: number | undefined;

  constructor(scene: Scene, damage: Damage, feed: Feed) {
    this.#scene = scene;
    this.#damage = damage;
    this.#feed = feed;
  }

  /** How long a step waits at this moment before it goes on. Undefined if the script cannot go on without service. */
  get limit(): Nanos | undefined {
    const { outageWait } = this.#scene.plan;
    if (this.#damage.lacksEssentialNode) return ONE_ATTEMPT;
    if (outageWait === undefined || this.#damage.isTolerable) return undefined;
    return this.isUnserved ? ONE_ATTEMPT : Math.round(outageWait * SECOND);
  }

  /** Whether a step has gone on without service since the last fault started or ended. */
  get isUnserved(): boolean {
    return this.#unservedAfter === this.#feed.lastFault;
  }

  /** To be called when a step has waited in vain. Returns whether the script goes on. */
  excuse(): boolean {
    if (this.limit === undefined) return false;
    this.excuses++;
    this.#unservedAfter = this.#feed.lastFault;
    this.#scene.runtime.trace(STEP_UNSERVED);
    return true;
  }

  /** The node that gets a call, or the role of the leader, while no node serves. */
  get standIn(): NodeId {
    const [{ rest }, { nodes, plan }] = [this.#damage, this.#scene];
    return (rest.find((node) => !plan.essentialNodes?.includes(node)) ?? rest[0] ?? nodes[0]) as NodeId;
  }
}

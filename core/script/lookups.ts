/**
 * A script's requests for who leads. Such a request waits for a node that hangs, and the store's timers run meanwhile. A
 * step that is sent much later for that reason meets another store than the script says, such as one whose lease has expired.
 */
import type { Nanos, NodeId } from "../history/op.ts";
import { SECOND, seconds } from "../runtime/runtime.ts";
import type { Scene } from "./scene.ts";

/** More than the lookup of a real or an attached cluster takes to give up on a node. */
const TOLERATED: Nanos = 3 * SECOND;

export class Lookups {
  readonly #scene: Scene;
  #longest: Nanos = 0;

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  async leaders(): Promise<readonly NodeId[]> {
    const { cluster, now } = this.#scene;
    const [began, vacancies] = [now(), cluster.search?.vacancies];
    const leaders = await cluster.leaders();
    if (cluster.search?.vacancies === vacancies) this.#longest = Math.max(this.#longest, now() - began);
    return leaders;
  }

  beginStep(): void {
    this.#longest = 0;
  }

  /** Why the current step does not count. Undefined unless a lookup has delayed it by much. */
  get whyLate(): string | undefined {
    if (this.#longest <= TOLERATED) return undefined;
    return `it was ${seconds(this.#longest, 1)} late, since a node was slow to say whether it leads (name the step's node, or a role that an earlier step has kept with as)`;
  }
}

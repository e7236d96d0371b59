/** What a system says to run on real machines, as processes or in containers. */
import type { SystemBase } from "../../core/system.ts";

export interface RealSystem<Options = unknown> extends SystemBase<Options> {
  /** Ports that a node listens on. */
  readonly ports?: readonly number[];
}

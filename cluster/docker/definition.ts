/** What a system says to run in containers. */
import type { RealSystem } from "../real/definition.ts";

export interface ContainerSystem<Options = unknown> extends RealSystem<Options> {
  /** The image that every node is a container of. */
  readonly image?: string;
}

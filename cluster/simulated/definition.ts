/** What a system says to run in the simulator. */
import type { NodeId } from "../../core/history/op.ts";
import type { Plan } from "../../core/plan.ts";
import type { NodeRuntime } from "../../core/runtime/runtime.ts";
import type { SystemBase } from "../../core/system.ts";

export interface SimulatedSystem<Options = unknown> extends SystemBase<Options> {
  /** One incarnation of a node: called at boot, and again after every kill. */
  node?(runtime: NodeRuntime, context: NodeContext<Options>): void;
}

export interface NodeContext<Options = unknown> {
  readonly nodes: readonly NodeId[];
  readonly options: Options;
  readonly plan: Plan;
}

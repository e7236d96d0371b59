/** Further work around the probes. Like theirs, its calls stay out of the history, which gets only the result. */
import type { Ability, Cluster } from "../cluster.ts";
import type { Fault } from "../fault.ts";
import type { Minority } from "../history/minority.ts";
import type { Call, Json, Nanos, NodeId } from "../history/op.ts";
import type { Probed } from "../history/probed.ts";
import type { Omissions } from "../scope.ts";
import type { Probing } from "./probes.ts";

/** The cluster after the final reads of a round. */
export interface EndingScene
  extends Pick<Probing, "nodes" | "history" | "runtime" | "bound" | "invoke" | "isOver"> {
  readonly cluster: Cluster<unknown>;
  readonly faults: readonly Fault[];
  /** Fills in the arguments that other operations have made. */
  bind(node: NodeId, call: Call): Call;
  /** Closes the node's client, so that the next call opens another. */
  reconnect(node: NodeId): void;
}

/** To be called once the minority is back, and before any write. Resolves to whether it must be broken once more. */
type CatchUp = (scene: EndingScene) => Promise<boolean>;

export interface Ending {
  /** What it uses of the cluster, where a service offers it. */
  readonly needs: readonly Ability[];
  /** How long it takes at most. */
  readonly limit: Nanos;
  /** Resolves to the record of the probes, with fields of its own. */
  play(scene: EndingScene, probe: () => Promise<Probed>): Promise<Json>;
  /** Whether no further round should follow, since its writes may repair what is wrong. It only reads. */
  readonly isWrong?: (scene: EndingScene) => Promise<boolean>;
  /** Undefined if no replica may be behind, after `bound` without the minority. It only reads. */
  readonly lag?: (scene: EndingScene, minority: Minority, bound: Nanos) => Promise<CatchUp | undefined>;
  /** What it has left out. It is called when the run has ended. */
  omissions?(): Omissions;
}

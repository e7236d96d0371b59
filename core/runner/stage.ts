/**
 * A run is a list of stages, which the runner plays in order on one cluster. The folder `stages` has a file for each,
 * and stage-lists.ts has the lists. (The type `Stage` of core/place.ts is something else: a booted cluster.)
 */
import type { History } from "../history/history.ts";
import type { Nanos } from "../history/op.ts";
import { mergeScopes, type Omissions } from "../scope.ts";
import type { OngoingRun } from "./ongoing-run.ts";

/** After "stop", the runner skips all remaining stages and checks the history. */
export type StageOutcome = "continue" | "stop";

export interface RunStage {
  /** How long the stage may work or wait on purpose. A run that exceeds its grace and all these limits together is stuck. */
  readonly limit: Nanos;
  /** A stage that is part of a round is played once in each round. */
  play(): Promise<StageOutcome>;
  /** What the stage has left out. It is called when the run has ended, even if the stage was never played. */
  omissions?(history: History): Omissions | undefined;
}

/** Creates a stage for one run, after the boot and before the workload's setup. */
export type StageFactory = (run: OngoingRun) => RunStage;

/** Joins stages into one stage, which plays them in order. */
export function sequence(run: OngoingRun, factories: readonly StageFactory[]): Required<RunStage> {
  const stages = factories.map((create) => create(run));
  return {
    limit: stages.reduce((sum, { limit }) => sum + limit, 0),
    async play() {
      for (const stage of stages) if ((await stage.play()) === "stop") return "stop";
      return "continue";
    },
    // A scope lists the most important omissions first, and the last stages make the strictest checks.
    omissions: (history) => mergeScopes(stages.toReversed().map((stage) => stage.omissions?.(history))),
  };
}

/** Plays the plan's `exploredCase` in place of a load: a few operations, with faults at chosen calls. */
import { AT_CALL, type Case, waitingOf } from "../../plan/case.ts";
import { SECOND } from "../../runtime/runtime.ts";
import { CasePlayer } from "../case.ts";
import { scopeOfMinorities } from "../minority.ts";
import type { OngoingRun } from "../ongoing-run.ts";
import type { RunStage } from "../stage.ts";

/** A case gets the time of so many rounds, since each of its steps may wait for a worker, and for its timeout. */
const ROUNDS = 10;

export function exploredCase(run: OngoingRun): RunStage {
  const { cluster, runtime, grace } = run;
  const { plan, workload } = run.test;
  const { driver, injectors } = run.recording;
  const explored = plan.exploredCase as Case;
  return {
    limit: ROUNDS * Math.round(plan.duration * SECOND) + (ROUNDS - 1) * grace + waitingOf(explored),
    async play() {
      const player = new CasePlayer(explored, {
        driver,
        runtime,
        concurrency: plan.concurrency,
        traffic: cluster.can.traffic,
        operations: () => workload.operations?.() ?? [],
        hits: () => injectors.hitsOf(AT_CALL),
        ready: (node) => cluster.ready([node]),
      });
      run.onEvent((event) => player.record(event));
      run.course = await player.play();
      return "continue";
    },
    omissions: () => scopeOfMinorities(run.test, cluster),
  };
}

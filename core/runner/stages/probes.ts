/**
 * Tries each operation on each node, and compares the end state if the test has an `ending`. This stage must be the
 * last, since the history lacks its writes.
 */
import { PROBE } from "../../history/probed.ts";
import type { OngoingRun } from "../ongoing-run.ts";
import { dueAmong } from "../probes.ts";
import type { RunStage } from "../stage.ts";
import { failingIn, untestedRecoveries } from "./failing-functions.ts";
import { lateRefusalsIn } from "./late-refusals.ts";

export function probes({ test, recording }: OngoingRun): RunStage {
  const { plan, workload, ending, store } = test;
  return {
    limit: ending?.limit ?? 0,
    async play() {
      // A store's script has had each operation served by then.
      const isProbed = workload.probes?.().length && !(store && plan.scriptSteps);
      const isRefusing = (): boolean =>
        !workload.probes &&
        [...lateRefusalsIn(recording.history(), test.faults), ...failingIn(recording.history())].length > 0;
      const hasSessions = dueAmong(workload.sessionProbes, () => recording.history()).length > 0;
      if (ending || isProbed || hasSessions || isRefusing())
        await recording.nemesisDoes({ f: PROBE, value: null });
      return "continue";
    },
    omissions(history) {
      const own = ending?.omissions?.();
      const untested = workload.probes ? [] : untestedRecoveries(history);
      return { ...own, notCompared: [...(own?.notCompared ?? []), ...untested] };
    },
  };
}

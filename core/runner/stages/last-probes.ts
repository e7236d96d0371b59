/** Lets the prober see the end of the last outage, before the runner's own tests disturb the system. */
import type { OngoingRun } from "../ongoing-run.ts";
import { LONGEST_WAIT } from "../prober.ts";
import type { RunStage } from "../stage.ts";

export function lastProbes({ recording }: OngoingRun): RunStage {
  const { prober } = recording;
  return {
    limit: prober ? LONGEST_WAIT + recording.timeout("") : 0,
    async play() {
      if (prober) await prober.finish();
      return "continue";
    },
  };
}

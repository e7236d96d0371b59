/** Lets the clients give up what they hold at the end of the load, since the probes of the recovery would wait for it. */
import { clients } from "../../generator/threads.ts";
import type { OngoingRun } from "../ongoing-run.ts";
import type { RunStage } from "../stage.ts";

export function release({ test, recording }: OngoingRun): RunStage {
  return {
    limit: 0,
    async play() {
      const { release } = test.workload;
      if (release !== undefined) await recording.driver.phase(clients(release));
      return "continue";
    },
  };
}

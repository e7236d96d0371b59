/** Plays the plan's script in place of a random load. The later stages follow only if the script asks for them. */

import { concludes } from "../../plan.ts";
import { SECOND } from "../../runtime/runtime.ts";
import { lengthOfSteps } from "../../script/player.ts";
import { Load } from "../load.ts";
import type { OngoingRun } from "../ongoing-run.ts";
import type { RunStage } from "../stage.ts";
import { lastProbes } from "./last-probes.ts";
import { awaitingConfirmation } from "./recovery.ts";

export function script(run: OngoingRun): RunStage {
  const { test, recording } = run;
  const { plan, workload, faults } = test;
  return {
    limit: Math.round(plan.duration * SECOND) + lengthOfSteps(plan, run.healer.bound) + lastProbes(run).limit,
    omissions: () => ({ notTried: run.player?.omissions ?? [] }),
    async play() {
      test.requireGeneratedCalls?.();
      const load = new Load(
        recording.besideProbes(plan),
        workload.generator,
        faults,
        run.booted,
        run.playerFactory(),
      );
      run.isScripting = true;
      await recording.driver.phase(load.scripted(recording.now()));
      run.isScripting = false;
      run.player?.stop();
      if (!run.hasFailed && recording.prober) await recording.prober.finish();
      if (concludes(plan.script ?? []) && !run.hasFailed) return "continue";
      for (const name of awaitingConfirmation(run))
        await recording.nemesisDoes({ f: `heal-${name}`, value: null });
      return "stop";
    },
  };
}

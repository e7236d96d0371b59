/** After a random load, these stages break a minority of a replicated dependency. They do nothing if there is none. */
import type { Call } from "../../history/op.ts";
import { SECOND } from "../../runtime/runtime.ts";
import { wait } from "../../runtime/wait.ts";
import { whyFinalIsLast } from "../load.ts";
import { drawMinorityFaults, tolerantOf } from "../minority.ts";
import type { OngoingRun } from "../ongoing-run.ts";
import { type RunStage, sequence } from "../stage.ts";
import { dependencyMinority } from "./dependency-minority.ts";
import { finalReads } from "./final-reads.ts";
import { recovery } from "./recovery.ts";

/** For each round of load, one round without load breaks a minority in another way. */
export function minorityRounds(run: OngoingRun): RunStage {
  const minority = dependencyMinority(run);
  const round = sequence(run, [() => minority, recovery, finalReads]);
  return {
    ...minority,
    limit: (run.test.plan.roundsPerBoot ?? 1) * minority.limit,
    async play() {
      for (const fault of drawFaults(run).slice(0, run.earlierRounds.length + 1)) {
        if (run.isLastRound || (await run.looksWrong()) || run.nextRound() === "invalid") break;
        await breakMinority(run, fault);
        if ((await round.play()) === "stop") return "stop";
      }
      return "continue";
    },
  };
}

/** Some final reads cannot be made twice. For such a workload, this stage takes the place and the time of `minorityRounds`. */
export function minorityBeforeFinalReads(run: OngoingRun): RunStage {
  const minority = dependencyMinority(run);
  return {
    ...minority,
    limit: 0,
    async play() {
      const [fault] = drawFaults(run);
      if (!fault || run.isLastRound || whyFinalIsLast(run.test.workload) === undefined) return "continue";
      run.isLastRound = true;
      await run.recording.nemesisDoes({ f: "heal-all", value: null });
      await breakMinority(run, fault);
      return minority.play();
    },
  };
}

function drawFaults({ test, cluster, runtime }: OngoingRun): Call[] {
  return drawMinorityFaults(test, tolerantOf(test, cluster), cluster.nodes, runtime.random.fork("minority"));
}

/** Starts the fault, and waits long enough for short leases to expire. */
async function breakMinority(run: OngoingRun, fault: Call): Promise<void> {
  run.announce("minority");
  await run.recording.nemesisDoes(fault);
  await wait(run.runtime, Math.min(run.minority.bound, Math.round((run.test.plan.duration / 2) * SECOND)));
}

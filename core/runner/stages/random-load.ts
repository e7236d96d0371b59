/** Clients perform the workload's operations for the plan's duration, while the nemesis injects faults. */
import { NEMESIS, type Op } from "../../history/op.ts";
import { OFTEN } from "../../result/unsuccessful.ts";
import { SECOND } from "../../runtime/runtime.ts";
import type { Omission } from "../../scope.ts";
import { uncountedFaults } from "../faults/counted.ts";
import { Load } from "../load.ts";
import type { OngoingRun } from "../ongoing-run.ts";
import type { RunStage } from "../stage.ts";
import { givesUpRequests, withoutOvertaken } from "./overtaken.ts";
import { overtimeForFaults, overtimeForOutages, type Progress } from "./overtime.ts";

/** A load that `isStalled` ends at once, and can be played again. */
export function randomLoad(run: OngoingRun, isStalled?: () => boolean): RunStage {
  const { test, recording } = run;
  const { plan, workload, faults } = test;
  const progress: Progress = {
    uncounted: (awaited, needsHeal) => uncountedFaults(test, recording, awaited, needsHeal),
    // A store that has not taken a write yet begins its load again instead.
    lacksSuccess: () =>
      !run.store?.isPremature && failingFunctions(recording.events).some((f) => !workload.isGenerated?.(f)),
    isServing: () => recording.prober?.isSettled() ?? true,
  };
  // A client with a session moves as a whole, since no other client can repeat its request.
  const paced = test.mover ? { ...plan, clientFailover: false } : plan;
  /** What a schedule has left out in any round. */
  const postponed = new Map<string, Omission>();
  let load: Load | undefined;
  return {
    limit:
      Math.round(plan.duration * SECOND) +
      overtimeForFaults(plan) +
      overtimeForOutages(plan) +
      (recording.preparesClients ? recording.timeout("") : 0),
    omissions: () => ({ notTried: [...postponed.values()] }),
    async play() {
      load ??= new Load(
        recording.besideProbes(paced),
        workload.generator,
        faults,
        run.booted,
        run.playerFactory(),
        isStalled,
      );
      // The setup has prepared the clients of the first load.
      if (recording.preparesClients && run.loads.length > 0) await recording.prepareClients();
      const from = recording.events.length;
      run.isLoading = true;
      recording.calls.isLoadOver = false;
      const phase = recording.driver.phase(load.of(run.earlierRounds.length, recording.now(), progress));
      await (givesUpRequests(paced) ? withoutOvertaken(run, from, phase) : phase);
      run.isLoading = false;
      recording.calls.isLoadOver = true;
      recording.releaseClients();
      run.loads.push({ from, until: recording.events.length });
      run.arrivals = load.arrivals;
      run.player?.stop();
      for (const each of run.player?.omissions ?? []) postponed.set(each.what, each);
      // After a violation the verdict is known, so recovery and final reads are skipped.
      return run.hasFailed ? "stop" : "continue";
    },
  };
}

/** The functions that clients have often invoked, and that have never succeeded. */
function failingFunctions(events: readonly Op[]): string[] {
  const attempts = new Map<string, number>();
  const succeeded = new Set<string>();
  for (const { process, type, f } of events) {
    if (process === NEMESIS || succeeded.has(f)) continue;
    if (type === "ok") succeeded.add(f);
    else if (type === "invoke") attempts.set(f, (attempts.get(f) ?? 0) + 1);
  }
  return [...attempts].flatMap(([f, count]) => (count >= OFTEN && !succeeded.has(f) ? f : []));
}

/** Heals a quorum, which must serve while the other nodes stay broken. Then it heals everything, and waits for all nodes. */
import { clients } from "../../generator/threads.ts";
import { faultSpans } from "../../history/fault-spans.ts";
import type { OngoingRun } from "../ongoing-run.ts";
import { endOfBackoff } from "../patience.ts";
import type { RunStage } from "../stage.ts";

export function recovery(run: OngoingRun): RunStage {
  const { cluster, recording, healer } = run;
  const { workload, faults } = run.test;
  return {
    // The healer bounds each wait, and the run's grace allows for those bounds.
    limit: 0,
    async play() {
      for (const looking of recording.injectors.all.flatMap((each) => each.observed?.() ?? [])) await looking;
      enterRecovery(run);
      healer.allow(
        cluster.services ? Math.max(0, endOfBackoff(recording.history(), faults) - recording.now()) : 0,
      );
      for (const name of awaitingConfirmation(run))
        await recording.nemesisDoes({ f: `heal-${name}`, value: null });
      if (workload.quiet !== undefined) {
        for (const { name } of faults) await recording.nemesisDoes({ f: `heal-${name}`, value: null });
        await recording.driver.phase(clients(workload.quiet));
      }
      if (cluster.can.recovery !== undefined && faults.length > 0)
        await recording.nemesisDoes({ f: "heal-core", value: null });
      await recording.nemesisDoes({ f: "heal-all", value: null });
      return healer.isHopeless ? "stop" : "continue";
    },
  };
}

/** The names of the faults that are in force, and of which only their own heal says whether they took effect. */
export function awaitingConfirmation({ test, recording }: OngoingRun): string[] {
  const names = test.faults.flatMap(({ name, isConfirmedAtHeal }) => (isConfirmedAtHeal ? name : []));
  return names.filter((name) =>
    faultSpans(recording.history()).some(({ fault, isOpen }) => fault === name && isOpen),
  );
}

/** Begins the round's phase of recovery, unless an earlier stage has begun that phase. */
export function enterRecovery(run: OngoingRun): void {
  if (run.starts.recovery !== undefined) return;
  run.enter("recovery");
  run.announce("recovery");
}

/** Heals a quorum, which must serve while the other nodes stay broken. Then it heals everything, and waits for all nodes. */
import { clients } from "../../generator/threads.ts";
import { faultSpans } from "../../history/fault-spans.ts";
import type { Omission } from "../../scope.ts";
import type { OngoingRun } from "../ongoing-run.ts";
import { endOfBackoff } from "../patience.ts";
import type { RunStage } from "../stage.ts";

const NO_QUORUM_ALONE: Omission = {
  what: "the recovery of a quorum while the other nodes stay broken",
  why: "a run that measures outages in real time heals all nodes at once",
  remedy: "Test the configuration with `faultline run`.",
  isFixed: true,
};

export function recovery(run: OngoingRun): RunStage {
  const { cluster, recording, healer } = run;
  const { plan, workload, faults } = run.test;
  const hasQuorum = cluster.can.recovery !== undefined && faults.length > 0;
  // Cutting a quorum off may force one more election, which no figure of a study would show.
  const skipsQuorum = hasQuorum && plan.place !== "simulated" && plan.availability.awaits !== undefined;
  return {
    // The healer bounds each wait, and the run's grace allows for those bounds.
    limit: 0,
    omissions: () => (skipsQuorum ? { notTried: [NO_QUORUM_ALONE] } : undefined),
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
      if (hasQuorum && !skipsQuorum) await recording.nemesisDoes({ f: "heal-core", value: null });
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

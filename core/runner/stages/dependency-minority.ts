/**
 * If an active fault has broken a minority of a replicated dependency, the system must serve before that fault is healed.
 * core/history/minority.ts describes what this stage records.
 */
import { fields } from "../../history/fault-spans.ts";
import type { History } from "../../history/history.ts";
import { AWAIT_MAJORITY, asIfHealed, END_MINORITY, type Minority } from "../../history/minority.ts";
import type { Nanos, Op } from "../../history/op.ts";
import { brokenMinority, scopeOfMinorities, tolerantOf } from "../minority.ts";
import type { OngoingRun } from "../ongoing-run.ts";
import { LONGEST_BACKOFF, longestWaiting } from "../patience.ts";
import { Serving } from "../serving.ts";
import type { RunStage } from "../stage.ts";
import { readUntil } from "./final-reads.ts";
import { enterRecovery } from "./recovery.ts";

export function dependencyMinority(run: OngoingRun): RunStage {
  const { test, cluster } = run;
  const isPossible = tolerantOf(test, cluster).length > 0;
  return {
    // A broken minority takes two more recoveries, and its own bound thrice.
    limit: isPossible ? 2 * longestWaiting(test.workload, true) + 3 * run.minority.bound : 0,
    async play() {
      enterRecovery(run);
      await serveWithoutMinority(run);
      return "continue";
    },
    omissions: () => scopeOfMinorities(test, cluster),
  };
}

/**
 * An attempt that goes on from an `earlier` one makes a single write, since any other write could wait at a broken member
 * and undo the first later.
 */
async function serveWithoutMinority(run: OngoingRun, earlier?: Serving): Promise<void> {
  const { test, cluster, recording, healer } = run;
  const { workload, ending } = test;
  const history = (): History => recording.history();
  const isWrong = (events: readonly Op[]): boolean =>
    run.check(asIfHealed(events)).some(({ validity }) => validity === "invalid");
  const tolerant = tolerantOf(test, cluster);
  const broken =
    tolerant.length === 0
      ? undefined
      : brokenMinority(history(), test.faults, tolerant, cluster.services ?? []);
  if (broken === undefined) return;
  const { others, ...minority } = broken;
  const heal = (fault: string): Promise<Op> => recording.nemesisDoes({ f: `heal-${fault}`, value: null });
  for (const fault of others) if ((await heal(fault)).type !== "ok") return;
  const begin = await recording.nemesisDoes({
    f: AWAIT_MAJORITY,
    value: { ...minority, ...(earlier && { isRepeated: true }) },
  });
  const { recovered, bound } = fields(begin.value);
  const deadline = begin.time + Number(bound);
  const start = history().nemesis.findLast(({ f }) => f === `start-${minority.fault}`) as Op;
  const serving =
    earlier ??
    new Serving(run.caller, workload.probes?.() ?? [], history(), start.index, () =>
      run.minority.isBypassed(),
    );
  const hasMajority = typeof recovered === "number";
  const unserved = hasMajority && !earlier ? await serving.firstUnserved(minority, deadline) : undefined;
  const serves = hasMajority && unserved === undefined;
  if (serves && ending?.lag) await serving.change(deadline);
  if (serves && workload.final && workload.isResumable) await readUntil(run, deadline, isWrong);
  const catchUp = serves ? await lagOf(run, minority, Number(bound)) : undefined;
  const end = await recording.nemesisDoes({ f: END_MINORITY, value: null });
  if ((unserved ?? catchUp) === undefined || fields(end.value).dialled !== 0) return;
  await heal(minority.fault);
  if (unserved !== undefined) return serving.control(unserved, recording.now() + LONGEST_BACKOFF);
  await healer.timeToServe(minority.away);
  if (!(await catchUp?.())) return;
  const again = history().nemesis.findLast(({ f, type }) => f === start.f && type === "invoke") as Op;
  await recording.nemesisDoes({ f: again.f, value: again.value });
  await serveWithoutMinority(run, serving);
}

/** Calls the ending's `lag`, if the test has one. */
async function lagOf(
  run: OngoingRun,
  minority: Minority,
  bound: Nanos,
): Promise<(() => Promise<boolean>) | undefined> {
  const { lag } = run.test.ending ?? {};
  // Nothing may have been healed yet.
  const isOver = (): boolean => run.recording.isClosed;
  const catchUp = lag && (await run.offRecord((scene) => lag({ ...scene, isOver }, minority, bound)));
  return catchUp && (() => run.offRecord((scene) => catchUp({ ...scene, isOver })));
}

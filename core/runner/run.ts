/**
 * One run of a plan: it boots the cluster, plays the test's stages on it, and checks the history. The usual stages are:
 *
 *   setup        the nodes become ready, and the workload prepares its data
 *   load         clients work while the nemesis breaks things
 *   recovery     the faults are healed, and the system must serve again
 *   final reads  clients read the state that the system has ended with
 *   probes       each operation is tried on each node
 */

import type { Ability } from "../cluster.ts";
import { fields } from "../history/fault-spans.ts";
import type { Op } from "../history/op.ts";
import type { Stage } from "../place.ts";
import { catchingAssertions, SetupAssertion, strayVerdict } from "../result/assertions/stray.ts";
import { withCut } from "../result/cut-short.ts";
import { CutShort } from "../runtime/cutoff.ts";
import { remarksIn } from "../scope.ts";
import { restartsByPowerLoss } from "../script/play.ts";
import { UsageError } from "../usage-error.ts";
import { BootAgain } from "./boot-again.ts";
import { checkedRun, concludedCase, failedAtBoot } from "./checking.ts";
import { count } from "./counts.ts";
import { HeldCluster } from "./held.ts";
import type { Run, Sink, Test } from "./interfaces.ts";
import { OngoingRun } from "./ongoing-run.ts";
import { withNamedNodes } from "./run-scope.ts";
import { sequence } from "./stage.ts";
import { setup } from "./stages/setup.ts";
import { playUntilCut } from "./stages/until-cut.ts";
import { RunTasks } from "./tasks.ts";

export type { Run, Sink, Test };

export async function run<Api>(test: Test<Api>, sink: Sink): Promise<Run> {
  const finished = await played(test, sink);
  const { course, result, history } = finished;
  count({ kind: "run", events: result.counts.events });
  if (course === undefined || result.cutShort !== undefined) return finished;
  const signal = sink.signal ?? sink.cutoff?.signal;
  return concludedCase(finished, course, test, { ...sink, signal }).catch((error: unknown) => {
    const by = sink.cutoff?.cause;
    if (by === undefined) throw error;
    const cut = { by, at: result.phases.end ?? 0 };
    return { ...finished, result: withCut(result, cut, test.plan, history.events.length) };
  });
}

/** Resolves to the run before any comparison with serial runs. */
async function played<Api>(test: Test<Api>, sink: Sink): Promise<Run> {
  let hasBegun = false;
  const record = (event: Op): void => {
    if (!hasBegun) sink.cutoff?.onMilestone("recording");
    hasBegun = true;
    sink.record(event);
  };
  const tasks = new RunTasks(test.plan, test.place.name);
  for (;;) {
    try {
      return await bootAndRun(test, sink, record, tasks);
    } catch (error) {
      const by = sink.cutoff?.cause;
      if (by !== undefined && !hasBegun) {
        const empty = failedAtBoot(test.plan, []);
        return { ...empty, result: withCut(empty.result, { by, at: 0 }, test.plan, 0) };
      }
      if (hasBegun || !(error instanceof BootAgain)) throw error;
    } finally {
      tasks.end();
    }
  }
}

/** The abilities that a run uses. */
function needsOf<Api>({ plan, faults, ending }: Test<Api>): Set<Ability> {
  const needs = new Set([...faults, ending].flatMap((each) => each?.needs ?? []));
  if (plan.regions !== undefined) needs.add("packets");
  if (restartsByPowerLoss(plan)) needs.add("power");
  if (plan.exploredCase !== undefined || (plan.services && plan.failOn?.length)) needs.add("traffic");
  if (plan.scriptSteps?.some(({ value = null }) => "afterSystemCall" in fields(value))) needs.add("traffic");
  return needs;
}

/** Boots a real cluster with the abilities that the test's faults use, and hands it over after the first stage. */
export async function bringUp(test: Test<unknown>, cutoff: Sink["cutoff"]): Promise<HeldCluster> {
  const sink: Sink = { record() {}, messages: false, cutoff };
  const tasks = new RunTasks(test.plan, test.place.name);
  let booted: Stage<unknown> | undefined;
  try {
    booted = await boot({ ...test, prepare: async () => {} }, sink, tasks);
    const ongoing = new OngoingRun({ ...test, faults: [], prober: undefined }, booted, sink, () => {}, tasks);
    const stages = sequence(ongoing, [setup]);
    const stuck = await booted.drive(playUntilCut(ongoing, stages), stages.limit + ongoing.grace);
    if (stuck !== undefined) throw new UsageError(stuck);
    ongoing.close();
    return await HeldCluster.after(ongoing);
  } catch (error) {
    await booted?.close(false);
    throw cutoff?.cause === undefined ? error : new CutShort();
  } finally {
    tasks.end();
  }
}

async function boot<Api>(test: Test<Api>, sink: Sink, tasks: RunTasks): Promise<Stage<Api>> {
  const { messages, callSites = false, remains } = sink;
  const watching = { messages, callSites, ...(remains === undefined ? {} : { remains }) };
  tasks.begin("preparing the cluster");
  sink.cutoff?.signal.throwIfAborted();
  if (test.prepare) await test.prepare(sink.signal ?? sink.cutoff?.signal);
  await test.workload.prepare?.();
  test.requireGeneratedCalls?.();
  count({ kind: "boot" });
  try {
    const booting = test.place.boot(test.plan, watching, needsOf(test));
    return await (test.plan.place === "simulated" ? booting : unlessInterrupted(booting, sink));
  } catch (error) {
    // A remark may name the cause, such as another backend or port than the user expects.
    if (error instanceof UsageError) error.message = [error.message, ...(test.remarks ?? [])].join("\n");
    throw error;
  }
}

async function bootAndRun<Api>(
  test: Test<Api>,
  sink: Sink,
  record: Sink["record"],
  tasks: RunTasks,
): Promise<Run> {
  if (test.stages === undefined) throw new Error("the test has no stages; make it with assemble");
  let booted: Stage<Api>;
  try {
    booted = await boot(test, sink, tasks);
  } catch (error) {
    if (error instanceof SetupAssertion) return failedAtBoot(test.plan, [strayVerdict(error.message)]);
    throw error;
  }
  let failed = true;
  let isKept = false;
  let finished: Run;
  try {
    sink.onStage?.(booted);
    const ongoing = new OngoingRun(test as Test<unknown>, booted, sink, record, tasks);
    const stages = sequence(ongoing, test.stages);
    tasks.begin("setting up the workload");
    const endMonitoring = sink.monitor?.(ongoing);
    const { result: stuck, verdicts: stray } = await catchingAssertions(() =>
      booted
        .drive(
          playUntilCut(ongoing, stages),
          stages.limit + ongoing.grace,
          (test.plan.place === "simulated" ? sink.cutoff?.signal : sink.cutoff?.interruption) ?? sink.signal,
        )
        .catch((error: unknown) => {
          if (ongoing.cut === undefined) throw error;
          // The history is checked as a prefix, whatever has ended the run after the cut.
          ongoing.starts.cut ??= ongoing.recording.now();
          return undefined;
        }),
    ).finally(endMonitoring);
    tasks.begin("checking the history");
    sink.cutoff?.onMilestone("checking");
    sink.onChecking?.();
    finished = await checkedRun(ongoing, stages, stuck, stray);
    failed = finished.result.validity === "invalid";
    if (failed && sink.keep && booted.expose && ongoing.cut === undefined) {
      sink.keep(await HeldCluster.after(ongoing));
      isKept = true;
    }
  } finally {
    tasks.begin("stopping the cluster");
    if (!isKept) await booted.close(failed);
  }
  const { scope, remarks: own = [] } = finished.result;
  const remarks = [
    ...new Set([...(test.remarks ?? []), ...(booted.remarks?.() ?? []), ...own, ...remarksIn(scope)]),
  ];
  const { nodeNames } = test;
  const named = nodeNames && { nodeNames, scope: withNamedNodes(finished.result.scope, nodeNames) };
  return {
    ...finished,
    result: { ...finished.result, ...(remarks.length > 0 && { remarks }), ...named },
  };
}

/** A real cluster may take minutes to build its images, which an interruption does not wait for. */
function unlessInterrupted<Api>(booting: Promise<Stage<Api>>, { cutoff }: Sink): Promise<Stage<Api>> {
  return new Promise((resolve, reject) => {
    const stopListening = cutoff?.onCut((cause) => {
      if (cause !== "interruption") return;
      reject(cutoff.signal.reason);
      // If the process ends first, the cluster's reaper removes it.
      booting.then((booted) => booted.close(false)).catch(() => {});
    });
    booting.finally(stopListening).then(resolve, reject);
  });
}

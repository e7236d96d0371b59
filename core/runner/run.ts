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
import { missedNodes } from "../script/missed-nodes.ts";
import { UsageError } from "../usage-error.ts";
import { BootAgain } from "./boot-again.ts";
import { checkedRun, concludedCase, failedAtBoot } from "./checking.ts";
import { count } from "./counts.ts";
import type { Run, Sink, Test } from "./interfaces.ts";
import { OngoingRun } from "./ongoing-run.ts";
import { scopeOfResult, withNamedNodes } from "./run-scope.ts";
import { type RunStage, sequence } from "./stage.ts";
import { RunTasks } from "./tasks.ts";

export type { Run, Sink, Test };

export async function run<Api>(test: Test<Api>, sink: Sink): Promise<Run> {
  let finished = await played(test, sink);
  count({ kind: "run", events: finished.result.counts.events });
  if (finished.course !== undefined) finished = await concludedCase(finished, finished.course, test, sink);
  return finished;
}

/** Resolves to the run before any comparison with serial runs. */
async function played<Api>(test: Test<Api>, sink: Sink): Promise<Run> {
  let hasBegun = false;
  const record = (event: Op): void => {
    hasBegun = true;
    sink.record(event);
  };
  const tasks = new RunTasks(test.plan, test.place.name);
  for (;;) {
    try {
      return await bootAndRun(test, sink, record, tasks);
    } catch (error) {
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
  if (plan.exploredCase !== undefined || (plan.services && plan.failOn?.length)) needs.add("traffic");
  if (plan.scriptSteps?.some(({ value = null }) => "afterSystemCall" in fields(value))) needs.add("traffic");
  return needs;
}

async function bootAndRun<Api>(
  test: Test<Api>,
  sink: Sink,
  record: Sink["record"],
  tasks: RunTasks,
): Promise<Run> {
  if (test.stages === undefined) throw new Error("the test has no stages; make it with assemble");
  const { messages, callSites = false, remains } = sink;
  const watching = { messages, callSites, ...(remains === undefined ? {} : { remains }) };
  tasks.begin("preparing the cluster");
  if (test.prepare) await test.prepare(sink.signal);
  await test.workload.prepare?.();
  test.requireGeneratedCalls?.();
  count({ kind: "boot" });
  let booted: Stage<Api>;
  try {
    booted = await test.place.boot(test.plan, watching, needsOf(test));
  } catch (error) {
    if (error instanceof SetupAssertion) return failedAtBoot([strayVerdict(error.message)]);
    // A remark may name the cause, such as another backend or port than the user expects.
    if (error instanceof UsageError) error.message = [error.message, ...(test.remarks ?? [])].join("\n");
    throw error;
  }
  let failed = true;
  let finished: Run;
  try {
    sink.onStage?.(booted);
    const ongoing = new OngoingRun(test as Test<unknown>, booted, sink, record, tasks);
    const stages = sequence(ongoing, test.stages);
    tasks.begin("setting up the workload");
    const { result: stuck, verdicts: stray } = await catchingAssertions(() =>
      booted.drive(playUntilAborted(ongoing, stages), stages.limit + ongoing.grace),
    );
    tasks.begin("checking the history");
    (sink.onChecking ?? sink.judging)?.call(sink);
    finished = checkedRun(ongoing, stages, stuck, stray);
    failed = finished.result.validity === "invalid";
  } finally {
    tasks.begin("stopping the cluster");
    await booted.close(failed);
  }
  const missed =
    (test.plan.scriptSteps ?? test.plan.faultSchedule) && missedNodes(finished.history, booted.cluster.nodes);
  const remarks = [test.remarks, missed, booted.remarks?.(), finished.result.remarks].flatMap(
    (each) => each ?? [],
  );
  const { nodeNames } = test;
  const named = nodeNames && { nodeNames, scope: withNamedNodes(scopeOfResult(finished.result), nodeNames) };
  return {
    ...finished,
    result: { ...finished.result, ...(remarks.length > 0 && { remarks }), ...named },
  };
}

function playUntilAborted(ongoing: OngoingRun, stages: RunStage): Promise<void> {
  const { signal } = ongoing.sink;
  if (signal === undefined) return play(ongoing, stages);
  return new Promise((resolve, reject) => {
    signal.throwIfAborted();
    // The sockets of simulated clients may be closed only within an event.
    const abort = (): void =>
      void ongoing.runtime.timer(0, () => {
        ongoing.close();
        reject(signal.reason);
      });
    signal.addEventListener("abort", abort);
    play(ongoing, stages)
      .then(resolve, reject)
      .finally(() => signal.removeEventListener("abort", abort));
  });
}

/** Resolves when the last operation has completed. */
async function play(ongoing: OngoingRun, stages: RunStage): Promise<void> {
  await stages.play();
  ongoing.enter("end");
  ongoing.recording.driver.close();
}

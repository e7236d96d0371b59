/**
 * One run of a plan, from boot to verdict:
 *
 *   load      clients work while the nemesis breaks things
 *   recovery  a core of the cluster is healed and must make progress; the rest stays broken (liveness)
 *   final     everything is healed; the workload's last reads, and then its probes
 *   verdict   the history is checked, and the backend adds what it saw inside
 *
 * A plan with `roundsPerBoot` repeats the first three on one boot, in one history, until a check between two rounds fails.
 */

import type { Ability } from "../cluster.ts";
import { fields } from "../history/fault-spans.ts";
import type { Nanos, Op } from "../history/op.ts";
import type { Stage } from "../place.ts";
import { waitingOf } from "../plan/case.ts";
import { catchingAssertions, SetupAssertion, strayVerdict } from "../result/assertions/stray.ts";
import { SECOND } from "../runtime/runtime.ts";
import { missedNodes } from "../script/missed-nodes.ts";
import { UsageError } from "../usage-error.ts";
import { BootAgain } from "./boot-again.ts";
import { checkedRun, concludedCase, failedAtBoot } from "./checking.ts";
import { count } from "./counts.ts";
import type { Run, Sink, Test } from "./interfaces.ts";
import { Phases } from "./phases.ts";
import { scopeOfResult, withNamedNodes } from "./run-scope.ts";
import { RunTasks } from "./tasks.ts";

export type { Run, Sink, Test };

/** How long setup, recovery and final reads may take together, beyond the plan's duration. */
const GRACE: Nanos = 900 * SECOND;
/** Extra grace, in round trips between regions: enough for two recoveries of 30 slow elections each. */
const GRACE_ROUND_TRIPS = 1_500;
/** Each step of a case may wait for a worker, and for its timeout. */
const CASE_GRACES = 10;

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
  const { messages, callSites = false, remains } = sink;
  const watching = { messages, callSites, ...(remains === undefined ? {} : { remains }) };
  tasks.begin("preparing the cluster");
  if (test.prepare) await test.prepare(sink.signal);
  await test.workload.prepare?.();
  test.requireGeneratedCalls?.();
  count({ kind: "boot" });
  let stage: Stage<Api>;
  try {
    stage = await test.place.boot(test.plan, watching, needsOf(test));
  } catch (error) {
    if (error instanceof SetupAssertion) return failedAtBoot([strayVerdict(error.message)]);
    // A remark may name the cause, such as another backend or port than the user expects.
    if (error instanceof UsageError) error.message = [error.message, ...(test.remarks ?? [])].join("\n");
    throw error;
  }
  let failed = true;
  let finished: Run;
  try {
    sink.onStage?.(stage);
    const phases = new Phases(test, stage, record, tasks);
    tasks.begin("setting up the workload");
    const { result: stuck, verdicts: stray } = await catchingAssertions(() =>
      stage.drive(phases.playUntil(sink), limitOf(test, stage, phases)),
    );
    tasks.begin("checking the history");
    (sink.onChecking ?? sink.judging)?.call(sink);
    finished = checkedRun(test, stage, phases, stuck, stray);
    failed = finished.result.validity === "invalid";
  } finally {
    tasks.begin("stopping the cluster");
    await stage.close(failed);
  }
  const missed =
    (test.plan.scriptSteps ?? test.plan.faultSchedule) && missedNodes(finished.history, stage.cluster.nodes);
  const remarks = [test.remarks, missed, stage.remarks?.(), finished.result.remarks].flatMap(
    (each) => each ?? [],
  );
  const { nodeNames } = test;
  const named = nodeNames && { nodeNames, scope: withNamedNodes(scopeOfResult(finished.result), nodeNames) };
  return {
    ...finished,
    result: { ...finished.result, ...(remarks.length > 0 && { remarks }), ...named },
  };
}

/** The time after which a run counts as stuck. */
function limitOf<Api>(
  { plan, ending }: Test<Api>,
  stage: Stage<Api>,
  { longestWaiting }: Phases<Api>,
): Nanos {
  const grace = GRACE + GRACE_ROUND_TRIPS * (stage.cluster.can.regions?.longestRoundTrip ?? 0);
  const round = Math.round(plan.duration * SECOND) + grace;
  const limit = plan.exploredCase
    ? CASE_GRACES * round + longestWaiting + waitingOf(plan.exploredCase)
    : (plan.roundsPerBoot ?? 1) * (round + longestWaiting);
  return limit + (ending?.limit ?? 0);
}

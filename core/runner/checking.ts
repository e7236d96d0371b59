/** The last phase of a run: from its history, and what the backend saw inside, to its verdict. */

import { Budget, type Checker, type Verdict } from "../checker.ts";
import { withClusterNodes } from "../history/cluster-nodes.ts";
import { History } from "../history/history.ts";
import { type Json, NEMESIS, type Op } from "../history/op.ts";
import { withProbes } from "../history/probe-records.ts";
import { probedIn } from "../history/probed.ts";
import type { Stage } from "../place.ts";
import type { Course } from "../plan/case.ts";
import type { Plan } from "../plan.ts";
import { assertionPoints, assertionVerdicts } from "../result/assertions/verdict.ts";
import { EXITS, unexplainedExits } from "../result/clean-exit.ts";
import { checkAll } from "../result/compose.ts";
import { unrecovered, withCut, withoutSignalled } from "../result/cut-short.ts";
import { faultStarts } from "../result/error-kinds.ts";
import { hindranceOf, withHindrance } from "../result/hindered.ts";
import { livelocksIn } from "../result/livelock/find.ts";
import { withinScript } from "../result/unexercised.ts";
import { unsuccessfulIn } from "../result/unsuccessful.ts";
import { cameToItsEnd, type RunResult, withSignature } from "../result.ts";
import { AssertionLog } from "../runtime/assertions.ts";
import { mergeScopes, type Omission, requiredIn } from "../scope.ts";
import { playOf } from "../script/play.ts";
import { accountedSteps, omittedSteps, withRemediesFor } from "../script/step-scope.ts";
import { sumOf } from "../statistics.ts";
import { steadyRequests } from "../timeline/load-requests.ts";
import { longestOutageIn } from "../timeline/longest-outage.ts";
import { withoutLostEndpoints } from "./attached/lost-endpoints.ts";
import { withoutOutsideWrites } from "./excuses.ts";
import { countedFaults, unseenIn } from "./faults/counted.ts";
import { withHinderedTransfers } from "./faults/hindered.ts";
import { lateHeals } from "./faults/late-heals.ts";
import { unskewedIn } from "./faults/unskewed.ts";
import { unusedIn } from "./faults/unused.ts";
import { DEFINITION, type Run, type Sink, type Test } from "./interfaces.ts";
import { withLostHost } from "./lost-host.ts";
import { withOutOfMemory } from "./memory.ts";
import type { OngoingRun } from "./ongoing-run.ts";
import { overallVerdict } from "./overall-verdict.ts";
import {
  scopeOfOperations,
  scopeOfRun,
  scopeOfUnsuccessful,
  scopeOfVerdicts,
  withRoutineFailures,
  withUnexposedSyncErrors,
  withUntestedDurability,
} from "./run-scope.ts";
import type { RunStage } from "./stage.ts";
import { classifierOf, WRITES, withoutWrites } from "./stages/unwritten.ts";
import { withoutExited, withoutStarved } from "./starvation.ts";
import { unreachedNodes } from "./unreached.ts";

const ONLY_READS: Verdict = {
  checker: WRITES,
  validity: "unknown",
  reason: "the workload only reads; add an operation that writes, or remove needsWrites",
  checked: 0,
  anomalies: [],
};

/** Closes the recording. `stuck` says why the run was cut off, and `stray` are assertions that failed outside of it. */
export async function checkedRun(
  run: OngoingRun,
  stages: RunStage,
  stuck: string | undefined,
  stray: readonly Verdict[],
): Promise<Run> {
  const { test, booted, recording, store } = run;
  const { plan, workload } = test;
  const { events } = recording;
  const observed = booted.observed();
  run.close();
  const known = withProbes(
    withClusterNodes(new History(events), booted.cluster.nodes),
    recording.prober?.records,
  );
  const history = cameToItsEnd(plan, run.starts) ? known : known.unfinished();
  const checkers = [...workload.checkers, ...test.checkers].map((each) =>
    run.cut ? afterCut(each, run) : each,
  );
  const all = run.early.addedTo(checkAll(checkers, history, new Budget(plan.budget)));
  const checked = await withoutOutsideWrites(withinScript(all, plan, workload.checkers), run);
  const reached = withoutLostEndpoints(checked, history, observed.trace);
  const found = [
    ...withoutExited(withoutStarved(reached, history, observed.trace), {
      trace: observed.trace,
      result: observed,
    }),
    ...observed.verdicts,
  ];
  const { assertions = new AssertionLog() } = observed;
  found.push(...assertionVerdicts(assertions), ...stray, ...(store?.verdicts() ?? []));
  if (workload.lacksWrites && faultStarts(history).length > 0) found.push(ONLY_READS);
  const unwritten = withoutWrites(run, history, found);
  if (unwritten.verdict) found.push(unwritten.verdict);
  found.push(...unreachedNodes(history));
  const { summaries } = assertions;
  if (stuck !== undefined) found.push(noProgress(stuck, events.length));
  const declared = withoutSecrets(test.reportDeclarations?.(found), booted);
  const nodeEnds = withoutSignalled(observed.nodeEnds, run.cut, plan).map(withSignature);
  const verdicts = withLostHost(
    withHindrance(
      [...unexplainedExits(nodeEnds), ...(declared?.verdicts ?? []), ...found],
      hindranceOf(observed, found, history),
      observed.handicap,
      history,
    ),
    observed.trace,
  );
  const hasFailed = overallVerdict(verdicts, [], nodeEnds).validity === "invalid";
  // Any injection may have had a part in a failure.
  const unseen = hasFailed ? new Set<number>() : unseenIn(test, history, observed.trace);
  const faults = countedFaults(recording.faults(), history, unseen);
  const missedSteps = run.missedSteps(history, unseen);
  const livelocks = livelocksIn(verdicts, history, observed, booted.cluster, recording.now());
  const standIns = (booted.cluster.services ?? []).flatMap(({ name, standIn }) =>
    standIn === undefined ? [] : [{ service: name, ...standIn }],
  );
  // A failure may end a run before its last steps.
  const ofSteps = omittedSteps(plan, hasFailed || run.cut ? [] : missedSteps);
  const overall = overallVerdict(verdicts, faults, nodeEnds, plan.script !== undefined, {
    stated: accountedSteps(plan),
    missed: missedSteps,
    required: [...requiredIn({ notTried: ofSteps }), ...requiredIn(observed.omissions)],
  });
  const rounds = [...run.earlierRounds, overall.validity];
  const unsuccessful =
    workload.operations && plan.script === undefined
      ? unsuccessfulIn(history, workload.operations())
      : undefined;
  const remarks = [
    ...(declared?.remarks ?? []),
    ...(store?.remarks ?? []),
    ...(workload.remarks?.(history) ?? []),
  ];
  const parts = scopeOfRun({ verdicts, faults, standIns }, [
    { notTried: ofSteps, notCompared: hasFailed ? [] : undecidedRecovery(run, history, verdicts) },
    unwritten.omissions,
    declared?.omissions,
    store?.omissions(history),
    scopeOfOperations(history),
    scopeOfUnsuccessful(unsuccessful),
    test.omissions,
    stages.omissions?.(history),
    workload.omissions?.(),
    observed.omissions,
    { notTried: [...lateHeals(history.nemesis, plan), ...unskewedIn(observed.trace)] },
    { notTried: unusedIn(run.runtime, plan, test.omissions?.notTried) },
  ]);
  const isWrite = classifierOf(test);
  const scope = hasFailed
    ? parts
    : withUntestedDurability(
        withUnexposedSyncErrors(withHinderedTransfers(parts, observed.trace), history, observed.trace),
        history,
        isWrite,
      );
  const play = playOf(plan);
  const { waits = [], onlyObserves } = workload;
  const longestOutage = onlyObserves ? undefined : longestOutageIn(history, isWrite);
  const result: RunResult = {
    ...overall,
    scope:
      play.kind === "load" && !play.schedule
        ? withRoutineFailures(scope, faults)
        : withRemediesFor(plan, scope),
    verdicts,
    faults,
    ...(missedSteps.length > 0 && { missedSteps }),
    nodeEnds,
    ...(livelocks.length > 0 && { livelocks: withoutSecrets(livelocks, booted) }),
    ...(onlyObserves && { onlyObserves }),
    ...(waits.length > 0 && { waits }),
    ...(longestOutage && { longestOutage }),
    reached: { ...observed.reached, ...assertionPoints(assertions) },
    ...(summaries.length > 0 && { assertions: summaries }),
    counts: {
      operations: history.rows.length,
      succeeded: history.succeeded,
      events: observed.events,
      virtualSeconds: Math.round(recording.now() / 1e6) / 1e3,
    },
    ...(plan.roundsPerBoot !== undefined && {
      rounds: { run: rounds.length, checked: rounds.filter((each) => each !== "unknown").length },
    }),
    ...(unsuccessful && { unsuccessful }),
    traceHash: observed.traceHash,
    ...(observed.platform && { platform: observed.platform }),
    phases: { ...run.starts },
    notes: [],
    ...(remarks.length > 0 && { remarks }),
    ...(standIns.length > 0 && { standIns }),
  };
  const { trace, files, firstReached, coverage = [] } = observed;
  return {
    plan,
    history,
    result: withOutOfMemory(withCut(result, run.cut, plan, events.length), run.memory.outOfMemory),
    trace: store?.leaders.addedTo(trace) ?? trace,
    messages: observed.messages,
    ...(run.course && { course: run.course }),
    ...(run.arrivals.length > 0 && {
      requests: steadyRequests(history, run.arrivals, waits, plan.place !== "simulated"),
      heldBack: sumOf(
        run.arrivals.map(({ heldBack, unsent }) => heldBack + (waits.length > 0 ? unsent.length : 0)),
      ),
    }),
    ...(booted.clocks && { clocks: booted.clocks() }),
    ...(files && { files }),
    ...(firstReached && { firstReached }),
    ...(coverage.length > 0 && { coverage }),
  };
}

/** A real run that was cut short may still have its final reads, but a share of its shortened load proves nothing. */
function afterCut(checker: Checker, { healer, cluster }: OngoingRun): Checker {
  if (checker.withRecovery) return checker.withRecovery({ bound: healer.bound, nodes: cluster.nodes });
  if (!checker.needsWholeLoad) return checker;
  return { ...checker, check: (history, budget) => checker.check(history.unfinished(), budget) };
}

/** A real run goes through its recovery after the end of a budget, but a stalled machine or a failed heal may leave that open. */
function undecidedRecovery(
  { cut, starts, healer, test }: OngoingRun,
  history: History,
  verdicts: readonly Verdict[],
): Omission[] {
  if (cut?.by !== "budget" || test.plan.place === "simulated" || starts.recovery === undefined) return [];
  const liveness = verdicts.find(({ checker }) => checker === "liveness");
  if (liveness?.validity !== "unknown") return [];
  const finals = history.client.filter(({ invokeTime }) => invokeTime >= (starts.final ?? Infinity));
  const isRead =
    starts.abandoned === undefined && (finals.length === 0 || finals.some(({ type }) => type === "ok"));
  const serves = healer.isHealthy && isRead && !probedIn(history)?.unserved.length;
  return serves ? [] : [unrecovered(liveness.reason.split("\n", 1)[0] as string)];
}

/** The result of a run of which only the journal is left, because its process was killed. */
export function checkedJournal(history: History, checkers: readonly Checker[], plan: Plan): RunResult {
  const verdicts = checkAll(checkers, history.unfinished(), new Budget(plan.budget));
  const at = history.events.at(-1)?.time ?? 0;
  const [operations, virtualSeconds] = [history.rows.length, Math.round(at / 1e6) / 1e3];
  const counts = { operations, succeeded: history.succeeded, events: 0, virtualSeconds };
  const result = { ...failedAtBoot(plan, verdicts).result, counts, phases: { load: 0, cut: at } };
  return withCut(result, { by: "interruption", at }, plan, history.events.length);
}

/** The report quotes the errors of the user's functions, which may hold a password. */
function withoutSecrets<Report>(report: Report, { redact }: Pick<Stage<unknown>, "redact">): Report {
  if (redact === undefined || report === undefined) return report;
  const event: Op = { index: 0, time: 0, process: NEMESIS, type: "ok", f: "", value: report as Json };
  return redact(event).value as Report;
}

/** A case has few operations, so most properties have nothing to check in it. Exploring demands that some case checks each. */
export async function concludedCase<Api>(
  finished: Run,
  course: Course,
  test: Test<Api>,
  sink: Sink,
): Promise<Run> {
  const { result } = finished;
  if (result.validity === "invalid") return finished;
  const compared = test.compare === undefined ? [] : [await test.compare(course, sink)];
  const own = result.verdicts.filter(
    ({ checker, validity }) => validity !== "unknown" || checker === DEFINITION || checker === EXITS,
  );
  const hasProperty = own.some(({ checker }) => test.workload.checkers.some(({ name }) => name === checker));
  // A property decides alone if all results were masked.
  const decided = [
    ...own,
    ...compared.filter((each) => !hasProperty || each.checked > 0 || !each.notCompared),
  ];
  const overall = overallVerdict(decided, result.faults, result.nodeEnds, true);
  const scope = mergeScopes([scopeOfVerdicts(compared), result.scope]);
  const verdicts = [...result.verdicts, ...compared];
  return { ...finished, result: { ...result, ...overall, scope, verdicts } };
}

export function failedAtBoot(plan: Plan, verdicts: readonly Verdict[]): Run {
  const result: RunResult = {
    ...overallVerdict(verdicts, [], []),
    scope: scopeOfVerdicts(verdicts),
    verdicts,
    faults: [],
    nodeEnds: [],
    reached: {},
    counts: { operations: 0, succeeded: 0, events: 0, virtualSeconds: 0 },
    traceHash: "",
    phases: {},
    notes: [],
  };
  return { plan, history: new History([]).unfinished(), result, trace: [], messages: [] };
}

/** The verdict for a run that was aborted because it did not finish. */
function noProgress(reason: string, events: number): Verdict {
  return {
    checker: "progress",
    validity: "invalid",
    reason,
    checked: events,
    anomalies: [
      {
        name: "no progress",
        guarantee: "liveness",
        explanation: reason,
        witness: events > 0 ? [events - 1] : [],
      },
    ],
  };
}

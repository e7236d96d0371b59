/** One small script: a plan in, JSON out. */

import { z } from "zod";
import { onlyWatching } from "../../../../core/cluster/activity.ts";
import type { SystemCall } from "../../../../core/cluster.ts";
import { fields } from "../../../../core/history/fault-spans.ts";
import { NEMESIS, type Op } from "../../../../core/history/op.ts";
import { unmetIn } from "../../../../core/history/unmet.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { unlessCutInVain } from "../../../../core/result/cut-short.ts";
import { MissedStep } from "../../../../core/result.ts";
import type { Run, Sink } from "../../../../core/runner/run.ts";
import { SECOND } from "../../../../core/runtime/runtime.ts";
import { SeenPoint, STALL } from "../../../../core/runtime/stalls.ts";
import { unservedSteps, withOptionalSteps } from "../../../../core/script/outcomes.ts";
import { STEP_UNSERVED } from "../../../../core/script/position.ts";
import type { Step } from "../../../../core/script/steps.ts";
import { kindOf as kindOfAct } from "../../../../nemesis/aimed/system-calls.ts";
import { locationOf } from "../../../findings/sightings.ts";
import { kindOf } from "../../../findings/violation.ts";
import { notRepeated } from "../../../run/repeatability.ts";
import { runInMemory } from "../../../run/stored-run.ts";
import type { TrialContext, TrialKind } from "../../executor/executor.ts";
import { ObservationFields, observe } from "../../observation/observation.ts";
import { unreachedOf } from "../../observation/unreached.ts";
import { Breakdown, breakdown } from "../../trial.ts";
import { type Act, EVENT, keyOf, Situation, situationsOf, timesOfSteps } from "./drawn/situations.ts";

interface ScriptTask {
  readonly plan: PlanInput;
  /** The kinds of violation for which a run is already stored. */
  readonly known: readonly string[];
  /** The situations that the search knows. Without them, the nodes are not watched. */
  readonly reached?: readonly string[] | undefined;
}

const Calls = z.array(z.object({ name: z.string(), target: z.string(), count: z.int() }));

export const ScriptObservation = z
  .object({
    ...ObservationFields.shape,
    /** Whether each of its steps happened. */
    isHit: z.boolean(),
    /** Set if a step that had to happen went on without its condition or its role. */
    isUnmet: z.boolean().exactOptional(),
    /** If the run failed, the steps that did not happen. */
    missedSteps: z.array(MissedStep).readonly().optional(),
    /** What the script waited for in vain. */
    lack: z.string().optional(),
    /** The kinds of call that the nodes made while a restart waited for another. */
    calls: Calls.optional(),
    /** The points that the nodes passed while a stall held no thread. */
    stallPoints: z.array(SeenPoint).readonly().optional(),
    /** The seconds for which it waited for a successor of a leader. */
    failovers: z.array(z.number()).readonly().exactOptional(),
    /** How often it went on without service, and the most seconds that one of its steps waited for service. */
    outages: z.number().exactOptional(),
    longestWait: z.number().exactOptional(),
    /** All kinds of act of its nodes, and the situations that were new. */
    acts: z.array(z.string()).readonly().exactOptional(),
    situations: z.array(Situation).readonly().exactOptional(),
  })
  .readonly();
export type ScriptObservation = z.infer<typeof ScriptObservation>;

export const ScriptResult = z.union([ScriptObservation, Breakdown]);
export type ScriptResult = z.infer<typeof ScriptResult>;

export const scriptTrial: TrialKind<ScriptTask, ScriptResult> = {
  name: "script",
  reportsCpu: true,
  task: (plan) => z.object({ plan, known: z.array(z.string()), reached: z.array(z.string()).optional() }),
  run: (task, context) =>
    runScript(task, context).catch((error: unknown) => {
      context.cutoff?.signal.throwIfAborted();
      return breakdown(error);
    }),
};

async function runScript(
  { plan, known, reached }: ScriptTask,
  context: TrialContext,
): Promise<ScriptObservation> {
  const steps = plan.script as readonly Step[];
  const watcher = reached && new Watcher();
  const { coverage, ...run } = await runInMemory(plan, context.project, watcher?.record, {
    ...(watcher && { onStage: watcher.attach }),
    cutoff: context.cutoff,
  }).then(unlessCutInVain);
  const situations = watcher && situationsOf(steps, watcher.actsIn(run), run.trace, run.history.nemesis);
  const old = new Set(reached);
  const seen: ScriptObservation = {
    ...observe(plan.workload ?? "", run),
    features: [],
    ...(coverage && { unreached: unreachedOf(coverage) }),
    isHit: !run.result.vacuous,
    ...(unservedSteps(steps, run.result.missedSteps).length > 0 && { isUnmet: true }),
    ...(run.result.validity === "invalid" && { missedSteps: run.result.missedSteps }),
    lack: unmetIn(run.history)?.lack,
    calls: callsIn(run),
    stallPoints: stallPointsIn(run),
    failovers: failoversIn(steps, run),
    outages: run.trace.filter(({ kind }) => kind === STEP_UNSERVED).length,
    longestWait: longestWaitIn(steps, run),
    ...(situations && {
      acts: [...new Set(situations.map(kindOfAct))],
      situations: situations.filter((each) => !old.has(keyOf(each))),
    }),
  };
  if (seen.violations.every((each) => known.includes(kindOf(each)))) return seen;
  const again = await context.keep(planOfFinding(plan, seen), run);
  if (again.result.validity !== "invalid")
    throw notRepeated(
      again.result,
      `two runs of one script differ: only the first was invalid (${seen.summary})`,
    );
  return { ...seen, stored: locationOf(again) };
}

/** The plan that a result is kept with. A failure does not need the steps that did not happen, so they become optional. */
export function planOfFinding(plan: PlanInput, result: ScriptResult): PlanInput {
  if (result.validity !== "invalid" || result.missedSteps === undefined) return plan;
  return { ...plan, script: withOptionalSteps(plan.script as readonly Step[], result.missedSteps) };
}

/** Collects what the nodes do, without changing the run. */
class Watcher {
  #calls: Act[] = [];
  #events: readonly string[] = [];
  #nodes: readonly string[] = [];
  #writes = 0;

  readonly record = ({ f, type, process }: Op): void => {
    if (type === "ok" && process !== NEMESIS && f !== "read") this.#writes++;
  };

  readonly attach: NonNullable<Sink["onStage"]> = ({ cluster, runtime }) => {
    if (cluster === undefined || runtime === undefined) return;
    const { can, nodes } = cluster;
    [this.#calls, this.#events, this.#nodes] = [[], can.events?.kinds ?? [], nodes];
    const listener = ({ node, name, target }: SystemCall): void =>
      void this.#calls.push({ node, name, target, time: runtime.clock.monotonic(), writes: this.#writes });
    can.activity?.subscribe(onlyWatching(listener));
  };

  actsIn({ trace }: Pick<Run, "trace">): Act[] {
    const events = trace.flatMap(({ node, time, kind, detail }) => {
      const target = kind === "logged" ? String(detail.event) : kind;
      return this.#events.includes(target) && this.#nodes.includes(node)
        ? { node, time, name: EVENT, target }
        : [];
    });
    return [...withEffect(this.#calls), ...events].sort((a, b) => a.time - b.time);
  }
}

/** Decoded messages stand for the bytes that carry them, and a node's output changes nothing. */
export function withEffect<Call extends Omit<SystemCall, "node">>(calls: readonly Call[]): Call[] {
  const isDecoded = calls.some(({ name }) => name === "request" || name === "reply");
  const isToPeer = ({ name, target }: Call): boolean => name === "send" && /^n\d+$/.test(target);
  return calls.filter(
    (call) => !(isDecoded && isToPeer(call)) && !["stdout", "stderr", "pipe"].includes(call.target),
  );
}

function failoversIn(steps: readonly Step[], { trace }: Pick<Run, "trace">): number[] {
  const times = timesOfSteps(trace);
  return steps.flatMap(({ target, as }, i) => {
    const wait = steps.findIndex(({ until }, later) => later > i && until !== undefined);
    const [from, to] = [times[i + 1], times[wait + 1]];
    return as && target?.startsWith("leader") && from && to && to > from ? (to - from) / SECOND : [];
  });
}

function longestWaitIn(steps: readonly Step[], { trace }: Pick<Run, "trace">): number {
  const times = timesOfSteps(trace);
  const waits = steps.map(({ until, f, on }, i) =>
    i > 0 && (until ?? (on ? undefined : f)) ? (times[i + 1] ?? 0) - (times[i] ?? Infinity) : 0,
  );
  return Math.max(0, ...waits.slice(0, -1)) / SECOND;
}

function callsIn({ history }: Pick<Run, "history">): ScriptObservation["calls"] {
  const heal = history.nemesis.find(({ f, type }) => f === "heal-restart" && type === "ok");
  return Calls.safeParse(fields(heal?.value ?? null).seen).data;
}

function stallPointsIn({ history }: Pick<Run, "history">): ScriptObservation["stallPoints"] {
  const heal = history.nemesis.find(({ f, type }) => f === `heal-${STALL}` && type === "ok");
  return fields(heal?.value ?? null).points as SeenPoint[] | undefined;
}

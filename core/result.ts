/** The result of a run. It holds nothing that differs between two simulated runs of one plan. */

import { z } from "zod";
import { Decoded } from "./cluster/traffic/decoded.ts";
import type { Json } from "./history/op.ts";
import { StandInFields } from "./plan/services.ts";
import { concludes, type Plan, type PlanInput } from "./plan.ts";
import { Cause } from "./result/cause.ts";
import { Livelock } from "./result/livelock/livelock.ts";
import { OutageSummary } from "./result/outage.ts";
import {
  AnyJson,
  CallSiteSchema,
  ScopeSchema,
  unchecked,
  ValiditySchema,
  VerdictSchema,
} from "./result/schemas.ts";
import { AssertionSummary } from "./runtime/assertions.ts";
import { CUT_CAUSES } from "./runtime/cutoff.ts";

const FaultSummaryFields = z.object({
  fault: z.string(),
  /** CSS colour of its spans in plots. */
  colour: z.string().default("gray"),
  /** Without those that waited for a moment that never came. */
  starts: z.number(),
  /** How many of its starts took effect; the others failed, or hit nothing. Missing if they were not counted. */
  effective: z.number().exactOptional(),
  /** How often it took visible effect; 0 makes the run vacuous. */
  hits: z.number(),
  /** How many waited so; missing if none did. */
  idle: z.number().exactOptional(),
  /** How many starts failed with `NotInjectedError`. They are not among `starts`; missing if none did. */
  failed: z.number().exactOptional(),
  /** Why a start failed, or a heal if the fault never took effect: the first line of the first such error. */
  error: z.string().exactOptional(),
  /** How many injections overlapped no request. Their effects are not among `hits`. Missing if there was none, or if the run failed. */
  unseen: z.number().exactOptional(),
  /** How many injections by a command do not count, since nothing has shown their effect. Missing if there was none. */
  unconfirmed: z.number().exactOptional(),
  /**
   * Why a fault without effects would have none in a longer run either, with the remedy.
   *
   * @hidden
   */
  obstacle: z.string().exactOptional(),
  /** For a fault with several stages: how far an injection came that did not finish. Its effects are not among `hits`. */
  unfinished: z.string().exactOptional(),
});
/** What one fault did in a run. */
export interface FaultSummary extends Readonly<z.infer<typeof FaultSummaryFields>> {}
export const FaultSummary: z.ZodType<FaultSummary> = FaultSummaryFields;

/** The part of a summary that campaigns store and send. */
export const FaultCount = FaultSummaryFields.pick({
  fault: true,
  starts: true,
  effective: true,
  hits: true,
}).readonly();
export type FaultCount = z.infer<typeof FaultCount>;

export const faultCountOf = ({ fault, starts, effective, hits }: FaultCount): FaultCount => ({
  fault,
  starts,
  ...(effective !== undefined && { effective }),
  hits,
});

/** How many injections of a fault took effect. Wherever a fault is shown with a count, it is this one. */
export const injectionsOf = ({ starts, effective }: Pick<FaultSummary, "starts" | "effective">): number =>
  effective ?? starts;

const MissedStepFields = z.object({
  /** Its position, from 0. */
  step: z.number(),
  /** As a clause: "its kill had no effect". */
  why: z.string(),
});
/** A step of a script by roles, or an entry of a `faultSchedule`, that did not happen. */
export interface MissedStep extends Readonly<z.infer<typeof MissedStepFields>> {}
export const MissedStep: z.ZodType<MissedStep> = MissedStepFields;

const NodeEndFields = z.object({
  /** In nanoseconds. */
  time: z.number(),
  node: z.string(),
  kind: z.enum(["crash", "exit"]),
  reason: z.string(),
  /** Of a crash: its cause without what differs between two runs. Hunts and the shrinker tell crashes apart by it. */
  signature: z.string().exactOptional(),
  /** Of a simulated crash: the name of what was thrown. */
  error: z.string().exactOptional(),
  /** Of a crash: the innermost functions that were running, the one that threw first. */
  functions: z.array(z.string()).readonly().exactOptional(),
  /** Of a program's crash: its frames, innermost first, as "function (file:line)". A guest's also have a column. */
  stack: z.array(z.string()).readonly().exactOptional(),
  /** Of a simulated crash of native code: the signal, such as "SIGSEGV". */
  signal: z.string().exactOptional(),
});
/** A node that ended by itself: an exception in its code, or an exit it chose. */
export interface NodeEnd extends Readonly<z.infer<typeof NodeEndFields>> {}
export const NodeEnd: z.ZodType<NodeEnd> = NodeEndFields;

/**
 * A crash to which its backend gave no signature gets one where it is recorded: the program's error
 * and its first clause, without numbers. What follows may quote what was damaged.
 */
export function withSignature(end: NodeEnd): NodeEnd {
  if (end.kind !== "crash" || end.signature !== undefined) return end;
  return { ...end, signature: end.reason.split(": ", 2).join(": ").replace(/\d+/g, "#") };
}

/** The checker name under which a node's crash is reported. */
export const CRASH = "crash";

export type MessageFields = { readonly type: string; readonly [field: string]: Json };

const MessageRecordFields = z.object({
  from: z.string(),
  to: z.string(),
  /** What it says in a few words: "append 3..5, term 4", … */
  what: z.string(),
  /** If `what` is truncated: more of the text, up to some two thousand characters. */
  whole: z.string().exactOptional(),
  /** The same as data, if the system says: its `type`, and a few values such as `term`. Programs read these. */
  fields: unchecked<MessageFields>().exactOptional(),
  /** In nanoseconds. */
  sent: z.number(),
  /** Null if it never arrived. */
  arrived: z.number().nullable(),
  /** True if it was not lost, but a fault still held it up when the run ended. */
  isHeld: z.literal(true).exactOptional(),
  /** Of a message between a client and a node: for which process of the history it was. */
  process: z.number().exactOptional(),
  /** Of an answer: when the request had been sent that it belongs to. */
  asked: z.number().exactOptional(),
  /** Of guests: the number of its TCP connection. */
  connection: z.number().exactOptional(),
  /** Of guests, if its protocol is understood. `what` is then the message in full, with secrets masked. */
  decoded: Decoded.exactOptional(),
  /** Of guests in a run that failed: the line that made it, if that is certain. */
  site: CallSiteSchema.exactOptional(),
  /** Likewise: the `exchange` of the request that its sender was serving; null if it served none, as a worker. */
  serves: z.number().nullable().exactOptional(),
  /** Likewise, without `serves`: its sender was serving some request, but which one is not known. */
  isAsked: z.literal(true).exactOptional(),
  /** Likewise, of a request: the line at which its server still waited when the run ended. */
  waitsAt: CallSiteSchema.exactOptional(),
});
/** A message between two hosts, for the report's viewer. Times as in the history. */
export interface MessageRecord extends Readonly<z.infer<typeof MessageRecordFields>> {}
export const MessageRecord: z.ZodType<MessageRecord> = MessageRecordFields;

export const Contrast = z
  .object({
    /** In words: "without a filter". */
    change: z.string(),
    /** The operation that was changed, by the index of its invocation; none if it was a setting. */
    operation: z.number().exactOptional(),
    /** What that was answered then, if it succeeded. */
    answer: AnyJson.exactOptional(),
  })
  .readonly();
export type Contrast = z.infer<typeof Contrast>;

const ContrastsFields = z.object({
  /** How many seeds it was run with, and with how many of them it failed in the same way. */
  seeds: z.number(),
  failing: z.number(),
  /** Changes, each by itself, with which it violated no guarantee with any of them. */
  cures: z.array(Contrast).readonly(),
  /** What came of those that the workload had proposed, if it had any. */
  experiments: z
    .array(
      z
        .object({
          change: z.string(),
          /** What the last operation was answered. */
          answer: AnyJson.default(null),
          /** The explanation of what was wrong; none if the run was valid. */
          found: z.string().exactOptional(),
          /** What follows from that, if the workload says. */
          conclusion: z.string().exactOptional(),
        })
        .readonly(),
    )
    .readonly()
    .exactOptional(),
});
/** What other runs of the same script have shown. */
export interface Contrasts extends Readonly<z.infer<typeof ContrastsFields>> {}
export const Contrasts: z.ZodType<Contrasts> = ContrastsFields;

export const RunResultFields = z.object({
  validity: ValiditySchema,
  /** True if a requested fault never started or never took effect, or a step did not happen. The run then proves less than its plan says. */
  vacuous: z.boolean(),
  /** The verdict in one sentence. */
  summary: z.string(),
  /** What the verdict covers, and what it does not. */
  scope: ScopeSchema,
  verdicts: z.array(VerdictSchema).readonly(),
  faults: z.array(FaultSummary).readonly(),
  /** The steps that did not happen, also the optional ones; missing if all did. */
  missedSteps: z.array(MissedStep).readonly().exactOptional(),
  nodeEnds: z.array(NodeEnd).readonly(),
  /** What nodes only repeated while the store did not serve or catch up, the most telling first; missing if none did. */
  livelocks: z.array(Livelock).readonly().exactOptional(),
  /** The functions of the workload that wait on purpose, so that no latency counts them. */
  waits: z.array(z.string()).readonly().exactOptional(),
  /** The longest gap between successful probes, or else between successful writes. Null is an estimate that found no outage. */
  longestOutage: OutageSummary.nullable().exactOptional(),
  /** Set if the clients only read a mock's record of the system, so that their requests measure nothing of the system. */
  onlyObserves: z.literal(true).exactOptional(),
  /** Coverage points and protocol events, with how often they were reached. */
  reached: z.record(z.string(), z.number()).readonly(),
  /** What the nodes asserted; missing if they asserted nothing. */
  assertions: z.array(AssertionSummary).readonly().exactOptional(),
  counts: z
    .object({
      operations: z.number(),
      /** The operations that are ok, and so had a result to check. Missing if they were not counted. */
      succeeded: z.number().exactOptional(),
      events: z.number(),
      virtualSeconds: z.number(),
    })
    .readonly(),
  /** If the plan has `roundsPerBoot`: how many were run, and after how many of them every checker decided. */
  rounds: z.object({ run: z.number(), checked: z.number() }).readonly().exactOptional(),
  /** Rolling hash over every simulated event; "" outside the simulator. */
  traceHash: z.string(),
  /** For simulated Linux programs: the processor, and by path a hash of each file of their code. A replay needs the same. */
  platform: z
    .object({ processor: z.string(), files: z.record(z.string(), z.string()).readonly() })
    .readonly()
    .exactOptional(),
  /** The time in the history at which each phase, such as recovery, began. */
  phases: z.record(z.string(), z.number()).readonly(),
  notes: z.array(AnyJson).readonly(),
  /** If the same seed gave a guest two different runs, this says where they diverge. It is also among the `notes`. */
  nondeterminism: z.string().exactOptional(),
  /** Set if the load ended early for lack of memory, after the event with this index. It depends on the machine. */
  outOfMemory: z.object({ event: z.number(), reason: z.string() }).readonly().optional(),
  /**
   * Set if a budget or an interruption ended the run, whose history then had so many `events`. A simulated run with a
   * long random load also has a shorter `duration`, which covers what ran.
   */
  cutShort: z
    .object({ by: z.enum(CUT_CAUSES), events: z.number(), duration: z.number().exactOptional() })
    .readonly()
    .exactOptional(),
  /** The services that ran another program than their own. */
  standIns: z
    .array(z.object({ ...StandInFields.shape, service: z.string() }).readonly())
    .readonly()
    .exactOptional(),
  /** What the user calls each node, such as the name of its Compose service. */
  nodeNames: z.record(z.string(), z.string()).readonly().optional(),
  /**
   * Sentences about the run, such as the endpoints that it was attached to. A sentence about something that the run has
   * skipped or altered is the `remark` of an omission in `scope`.
   */
  remarks: z.array(z.string()).readonly().exactOptional(),
  /** In a workload of `defineWorkload`: the operations that never succeeded, each with an error, or "" if it never ran. */
  unsuccessful: z.record(z.string(), z.string()).readonly().exactOptional(),
  /** For a short script that failed in the simulator: the results of variations of it. */
  contrasts: Contrasts.exactOptional(),
  /**
   * The cause that shrinking found, in the shrunk run and in the original. It depends on a time budget, so it is stored
   * in a separate file.
   */
  cause: Cause.exactOptional(),
});
/** The verdict of a run, with its evidence. */
export interface RunResult extends Readonly<z.infer<typeof RunResultFields>> {}
export const RunResult: z.ZodType<RunResult> = RunResultFields;

/** Whether a run reached its final reads. A script chooses its own operations, and need not have any. */
export function cameToItsEnd({ script }: Pick<Plan, "script">, phases: RunResult["phases"]): boolean {
  if (phases.cut !== undefined) return false;
  // With failFast, a script may stop before the recovery that it asks for.
  if (script !== undefined) return !concludes(script) || phases.recovery !== undefined;
  return phases.final !== undefined && phases.abandoned === undefined;
}

/** Exit code of the command line. */
export function exitCode(result: Pick<RunResult, "validity" | "vacuous">): 0 | 1 | 2 {
  if (result.validity === "invalid") return 1;
  return result.validity === "unknown" || result.vacuous ? 2 : 0;
}

/**
 * The faults that make several runs of one plan vacuous: those that the plan names and that took effect in no run. One
 * that a swarm drew by itself, or that a script leaves out, was not requested: it counts only if it was started, or if
 * no fault at all was. A step that had to happen and did so in no run is named too, as in "script.3".
 */
export function ineffectiveFaults(
  results: readonly {
    readonly faults: readonly FaultCount[];
    readonly missedSteps?: readonly MissedStep[] | undefined;
  }[],
  {
    faults: named,
    swarm,
    script,
    scriptSteps,
    faultSchedule,
  }: Pick<PlanInput, "faults" | "swarm" | "script" | "scriptSteps" | "faultSchedule">,
): readonly string[] {
  const all = results.flatMap(({ faults }) => faults);
  const started = all.filter(({ starts }) => starts > 0);
  const counted = started.length === 0 || (swarm !== true && script === undefined) ? all : started;
  const asked = script === undefined && results.length > 0 ? (named ?? []) : [];
  const effective = new Set(all.filter((fault) => fault.hits > 0).map(({ fault }) => fault));
  const field = (scriptSteps ?? script) === undefined ? "faultSchedule" : "script";
  const steps = scriptSteps ?? script ?? faultSchedule ?? [];
  const isOptional = (name: string): boolean => {
    const starts = steps.filter((step) => step.fault === name || ("f" in step && step.f === `start-${name}`));
    return starts.length > 0 && starts.every(({ optional }) => optional);
  };
  const kinds = [...new Set([...asked, ...counted.map(({ fault }) => fault)])].filter(
    (name) => !effective.has(name) && !isOptional(name),
  );
  const isAlwaysMissed = (position: number): boolean =>
    results.length > 0 &&
    results.every(({ missedSteps }) => missedSteps?.some(({ step }) => step === position));
  const missed = steps.flatMap(({ optional }, i) => (!optional && isAlwaysMissed(i) ? `${field}.${i}` : []));
  return kinds.length > 0 ? kinds : missed;
}

export type Platform = NonNullable<RunResult["platform"]>;

/** The result of a run. It holds nothing that differs between two simulated runs of one plan. */

import type { Validity, Verdict } from "./checker.ts";
import type { CallSite } from "./cluster/call-site.ts";
import type { Decoded } from "./cluster/traffic/decoded.ts";
import type { Json, Nanos, Process } from "./history/op.ts";
import type { StandIn } from "./plan/services.ts";
import type { Plan, PlanInput } from "./plan.ts";
import type { Cause } from "./result/cause.ts";
import type { Livelock } from "./result/livelock/livelock.ts";
import type { AssertionSummary } from "./runtime/assertions.ts";
import type { Scope } from "./scope.ts";

/** What one fault did in a run. */
export interface FaultSummary {
  readonly fault: string;
  /** CSS colour of its spans in plots. */
  readonly colour: string;
  /** Without those that waited for a moment that never came. */
  readonly starts: number;
  /** How many of its starts took effect; the others failed, or hit nothing. Missing in runs of earlier releases. */
  readonly effective?: number;
  /** How often it took visible effect; 0 makes the run vacuous. Results stored by version 0.1 have only `bites`. */
  readonly hits?: number;
  /** @deprecated The old name of `hits`. */
  readonly bites: number;
  /** How many waited so; missing if none did. */
  readonly idle?: number;
  /** How many starts failed with `NotInjectedError`. They are not among `starts`; missing if none did. */
  readonly failed?: number;
  /** Why a start failed, or a heal if the fault never took effect: the first line of the first such error. */
  readonly error?: string;
  /**
   * Why a fault without effects would have none in a longer run either, with the remedy.
   *
   * @hidden
   */
  readonly obstacle?: string;
}

/** The part of a summary that campaigns store and send, under the keys that every version reads. */
export type FaultCount = Pick<FaultSummary, "fault" | "starts" | "bites">;

export const faultCountOf = ({ fault, starts, bites }: FaultCount): FaultCount => ({ fault, starts, bites });

/** How often a fault took effect, in a result of any version. */
export const hitsOf = ({ bites }: FaultCount): number => bites;

/** How many injections of a fault took effect. Wherever a fault is shown with a count, it is this one. */
export const injectionsOf = ({ starts, effective }: Pick<FaultSummary, "starts" | "effective">): number =>
  effective ?? starts;

/** A step of a script by roles, or an entry of a `faultSchedule`, that did not happen. */
export interface MissedStep {
  /** Its position, from 0. */
  readonly step: number;
  /** As a clause: "its kill had no effect". */
  readonly why: string;
}

/** A node that ended by itself: an exception in its code, or an exit it chose. */
export interface NodeEnd {
  readonly time: Nanos;
  readonly node: string;
  readonly kind: "crash" | "exit";
  readonly reason: string;
  /** Of a crash: its cause without what differs between two runs. Hunts and the shrinker tell crashes apart by it. */
  readonly signature?: string;
  /** Of a simulated crash: the name of what was thrown. */
  readonly error?: string;
  /** Of a crash: the innermost functions that were running, the one that threw first. */
  readonly functions?: readonly string[];
  /** Of a program's crash: its frames, innermost first, as "function (file:line)". A guest's also have a column. */
  readonly stack?: readonly string[];
  /** Of a simulated crash of native code: the signal, such as "SIGSEGV". */
  readonly signal?: string;
}

/**
 * A crash to which its backend gave no signature gets one where it is recorded or read from a file: the program's error
 * and its first clause, without numbers. What follows may quote what was damaged.
 */
export function withSignature(end: NodeEnd): NodeEnd {
  if (end.kind !== "crash" || end.signature !== undefined) return end;
  return { ...end, signature: end.reason.split(": ", 2).join(": ").replace(/\d+/g, "#") };
}

/** The checker name under which a node's crash is reported. */
export const CRASH = "crash";

export type MessageFields = { readonly type: string; readonly [field: string]: Json };

/** A message between two hosts, for the report's viewer. Times as in the history. */
export interface MessageRecord {
  readonly from: string;
  readonly to: string;
  /** What it says in a few words: "append 3..5, term 4", … */
  readonly what: string;
  /** If `what` is truncated: more of the text, up to some two thousand characters. */
  readonly whole?: string;
  /** The same as data, if the system says: its `type`, and a few values such as `term`. Programs read these. */
  readonly fields?: MessageFields;
  readonly sent: Nanos;
  /** Null if it never arrived. */
  readonly arrived: Nanos | null;
  /** True if it was not lost, but a fault still held it up when the run ended. */
  readonly isHeld?: true;
  /** Of a message between a client and a node: for which process of the history it was. */
  readonly process?: Process;
  /** Of an answer: when the request had been sent that it belongs to. */
  readonly asked?: Nanos;
  /** Of guests: the number of its TCP connection. */
  readonly connection?: number;
  /** Of guests, if its protocol is understood. `what` is then the message in full, with secrets masked. */
  readonly decoded?: Decoded;
  /** Of guests in a run that failed: the line that made it, if that is certain. */
  readonly site?: CallSite;
  /** Likewise: the `exchange` of the request that its sender was serving; null if it served none, as a worker. */
  readonly serves?: number | null;
  /** Likewise, without `serves`: its sender was serving some request, but which one is not known. */
  readonly isAsked?: true;
  /** Likewise, of a request: the line at which its server still waited when the run ended. */
  readonly waitsAt?: CallSite;
}

/** The verdict of a run, with its evidence. */
export interface RunResult {
  readonly validity: Validity;
  /** True if a requested fault never started or never took effect, or a step did not happen. The run then proves less than its plan says. */
  readonly vacuous: boolean;
  /** The verdict in one sentence. */
  readonly summary: string;
  /** What the verdict covers, and what it does not. Missing in runs of earlier releases. */
  readonly scope?: Scope;
  readonly verdicts: readonly Verdict[];
  readonly faults: readonly FaultSummary[];
  /** The steps that did not happen, also the optional ones; missing if all did. */
  readonly missedSteps?: readonly MissedStep[];
  readonly nodeEnds: readonly NodeEnd[];
  /** What nodes only repeated while the store did not serve or catch up, the most telling first; missing if none did. */
  readonly livelocks?: readonly Livelock[];
  /** Coverage points and protocol events, with how often they were reached. */
  readonly reached: { readonly [site: string]: number };
  /** What the nodes asserted; missing if they asserted nothing. */
  readonly assertions?: readonly AssertionSummary[];
  readonly counts: {
    readonly operations: number;
    /** The operations that are ok, and so had a result to check. Missing in runs of earlier releases. */
    readonly succeeded?: number;
    readonly events: number;
    readonly virtualSeconds: number;
  };
  /** If the plan has `roundsPerBoot`: how many were run, and after how many of them every checker decided. */
  readonly rounds?: { readonly run: number; readonly checked: number };
  /** Rolling hash over every simulated event; "" outside the simulator. */
  readonly traceHash: string;
  /** For simulated Linux programs: the processor, and by path a hash of each file of their code. A replay needs the same. */
  readonly platform?: { readonly processor: string; readonly files: { readonly [path: string]: string } };
  /** The time in the history at which each phase, such as recovery, began. */
  readonly phases: { readonly [phase: string]: Nanos };
  readonly notes: readonly Json[];
  /** If the same seed gave a guest two different runs, this says where they diverge. It is also among the `notes`. */
  readonly nondeterminism?: string;
  /** Set if the load ended early for lack of memory, after the event with this index. It depends on the machine. */
  readonly outOfMemory?: { readonly event: number; readonly reason: string } | undefined;
  /** The services that ran another program than their own. */
  readonly standIns?: readonly (StandIn & { readonly service: string })[];
  /** What the user calls each node, such as the name of its Compose service. */
  readonly nodeNames?: { readonly [node: string]: string } | undefined;
  /** What the backend says of the run, such as the endpoints that it was attached to. */
  readonly remarks?: readonly string[];
  /** In a workload of `defineWorkload`: the operations that never succeeded, each with an error, or "" if it never ran. */
  readonly unsuccessful?: { readonly [f: string]: string };
  /** For a short script that failed in the simulator: the results of variations of it. */
  readonly contrasts?: Contrasts;
  /**
   * The cause that shrinking found, in the shrunk run and in the original. It depends on a time budget, so it is stored
   * in a separate file.
   */
  readonly cause?: Cause;
}

/** What other runs of the same script have shown. */
export interface Contrasts {
  /** How many seeds it was run with, and with how many of them it failed in the same way. */
  readonly seeds: number;
  readonly failing: number;
  /** Changes, each by itself, with which it violated no guarantee with any of them. */
  readonly cures: readonly Contrast[];
  /** What came of those that the workload had proposed, if it had any. */
  readonly experiments?: readonly {
    readonly change: string;
    /** What the last operation was answered. */
    readonly answer: Json;
    /** The explanation of what was wrong; none if the run was valid. */
    readonly found?: string;
    /** What follows from that, if the workload says. */
    readonly conclusion?: string;
  }[];
}

export interface Contrast {
  /** In words: "without a filter". */
  readonly change: string;
  /** The operation that was changed, by the index of its invocation; none if it was a setting. */
  readonly operation?: number;
  /** What that was answered then, if it succeeded. */
  readonly answer?: Json;
}

/** Whether a run reached its final reads. A script chooses its own operations, and need not have any. */
export function cameToItsEnd({ script }: Pick<Plan, "script">, phases: RunResult["phases"]): boolean {
  return script !== undefined || (phases.final !== undefined && phases.abandoned === undefined);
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
  const effective = new Set(all.filter((fault) => hitsOf(fault) > 0).map(({ fault }) => fault));
  const field = (scriptSteps ?? script) === undefined ? "faultSchedule" : "script";
  const steps = scriptSteps ?? script ?? faultSchedule ?? [];
  const isOptional = (name: string): boolean =>
    steps.some(({ fault }) => fault === name) &&
    steps.every(({ fault, optional }) => fault !== name || optional);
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

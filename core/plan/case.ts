/** A case of exploring: a few operations, and what happens at one of their calls. */
import { z } from "zod";
import type { RemoteCall } from "../cluster/traffic/remote-calls.ts";
import type { Turn } from "../cluster.ts";
import type { Completion, Invocation, Json, Nanos } from "../history/op.ts";
import { MILLISECOND } from "../runtime/runtime.ts";
import { between, int } from "./bounds.ts";

/** The fault that cases use. */
export const AT_CALL = "at-call";

/**
 * Two steps are no operations, and stand for work outside of requests. `RESTART` kills the node that is its value, and
 * starts it again. `BACKGROUND` lets so many milliseconds pass.
 */
export const [RESTART, BACKGROUND] = ["a restart", "background work"];
/** The fault that `RESTART` uses. */
export const KILL = "kill";

export function isOutside(step: { readonly f: string } | undefined): boolean {
  return step?.f === RESTART || step?.f === BACKGROUND;
}

const ms = between(0, 400_000);
/** Some days, in milliseconds. */
export const LONGEST_WAIT_MS = 400_000_000;

export const CallFault = z.strictObject({
  action: z.enum([
    "lost-request",
    "lost-reply",
    "closed-reply",
    "late-request",
    "late-reply",
    "error",
    "kill",
    "pause",
  ]),
  from: z.string(),
  to: z.string(),
  operation: z.string(),
  nth: int(1).default(1),
  /** How long the message is late, or the caller down or paused. */
  forMs: ms.default(0),
  error: z.string().optional(),
  /** The caller is killed before its request leaves. */
  isEarly: z.boolean().optional(),
});
export type CallFault = z.infer<typeof CallFault>;

/** A caller is usually killed or paused when its call has been applied, and before it learns so. */
export function turnOf({ action, isEarly }: Pick<CallFault, "action" | "isEarly">): Turn {
  return isEarly || action.endsWith("request") || action === "error" ? "request" : "reply";
}

const Step = z.strictObject({
  f: z.string(),
  value: (z.json() as z.ZodType<Json>).default(null),
  thread: int(0, 9_999).default(0),
  waitMs: ms.optional(),
  /** How often it is sent again while it fails. The faults must keep each attempt from being applied. */
  repeats: int(0, 100).optional(),
});
export type Step = z.infer<typeof Step>;

const steps = (most: number) => z.array(Step).max(most).default([]);

export const Case = z.strictObject({
  before: steps(200).describe("operations that prepare the state"),
  during: steps(2).describe(
    "the operation whose calls the faults hit, and optionally a second operation, which starts at the first fault",
  ),
  faults: z
    .array(CallFault)
    .max(100)
    .default([])
    .describe("the faults to inject, each with the call between services that it hits"),
  after: steps(200).describe("operations that follow once the system has settled"),
  reads: steps(200).describe(
    "the reads that observe the settled state; they run before the operations in `after`, and again afterwards",
  ),
  gapMs: ms.default(100).describe("how long the work of an operation may go on after its response"),
  settleMs: ms.default(35_000).describe("how long the system gets to settle after the faults"),
  idleMs: between(0, LONGEST_WAIT_MS)
    .optional()
    .describe(
      "an additional wait after `settleMs`, so that the system's timers can fire; the serial runs wait as well",
    ),
  rereadMs: ms
    .optional()
    .describe(
      "how long the system gets to settle between the operations in `after` and the repeated reads; `settleMs` if left out",
    ),
  isAsynchronous: z
    .boolean()
    .default(false)
    .describe("the operations leave work to be done after their response"),
  latePoll: z
    .array(CallFault)
    .max(1)
    .optional()
    .describe(
      "a fault for an additional serial run: it delays a worker's poll, so that the worker finds the first operation's work only after the second operation",
    ),
  compare: z.boolean().default(true).describe("the run must agree with some serial run without faults"),
});
export type Case = z.infer<typeof Case>;

/** The faults that the plan of a case must have. */
export function faultsOf({ before, during, after, faults }: Case): string[] {
  const restarts = [...before, ...during, ...after].some(({ f }) => f === RESTART);
  return [...(faults.length > 0 ? [AT_CALL] : []), ...(restarts ? [KILL] : [])];
}

/** How long a step lets time pass. */
export function passingMs({ f, value }: Step): number {
  return f === BACKGROUND ? Math.min(LONGEST_WAIT_MS, Math.max(0, Number(value) || 0)) : 0;
}

/** How long a case waits for timers. */
export function waitingOf(given: Case | undefined): Nanos {
  const { before = [], during = [], after = [], idleMs = 0 } = given ?? {};
  const steps = [...before, ...during, ...after];
  return Math.round(MILLISECOND * steps.reduce((sum, step) => sum + passingMs(step), idleMs));
}

/** A delay up to this is a usual latency, and no fault. */
export const BRIEF_MS = 50;

/** Whether the case is a race without faults: its calls are only held briefly, to order two operations. */
export function isFaultlessRace({ during, faults }: Pick<Case, "during" | "faults">): boolean {
  return (
    during.length > 1 &&
    faults.length > 0 &&
    faults.every(({ action, forMs }) => action.startsWith("late-") && forMs <= BRIEF_MS)
  );
}

/** The attempts of one step. */
export type Attempts = readonly { readonly invocation: Invocation; readonly completion: Completion }[];

export interface LoggedCall extends Omit<RemoteCall, "lose" | "hold" | "cut" | "fail"> {
  readonly time: Nanos;
  /** Its position among the requests, or the replies, of its kind since `during` began. */
  readonly nth: number;
}

/** What came of each part of a case. */
export interface Course {
  readonly before: readonly Attempts[];
  readonly during: readonly Attempts[];
  readonly after: readonly Attempts[];
  /** One round of reads, and another if the case has operations `after`. */
  readonly reads: readonly (readonly Attempts[])[];
  readonly calls: readonly LoggedCall[];
  /** When the system had settled after `during`. */
  readonly settled: Nanos;
}

/** The function that reads what the `effects` services have recorded, by service. */
export const EFFECTS = "outside effects";

/** The differences from serial runs that a service has on purpose. */
export interface Intended {
  /** Results that are not compared: an operation ("feed"), a field of it ("feed.views"), or of any ("*.views"). */
  readonly varying?: readonly string[] | undefined;
  /** How long reads may be stale after the last fault; 30,000 by default, and 120,000 if the system has workers. */
  readonly staleMs?: number | undefined;
  /** Operations that may leave traces if they are not acknowledged: in one field ("pay: audit"), or in any ("pay"). */
  readonly partial?: readonly string[] | undefined;
  /** The `effects` services that may get a call more than once: from one operation ("pay: mail"), or from any ("mail"). */
  readonly repeated?: readonly string[] | undefined;
  /** The `effects` services that may miss a call, named in the same way. */
  readonly lost?: readonly string[] | undefined;
}

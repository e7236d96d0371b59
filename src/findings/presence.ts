/**
 * Whether a bug's own script still shows it. One failure means that the bug is there. The script has passed, which is the
 * state "gone", after as many passes as its rate needs, in runs that reached the situation. gone.ts adds a hunt to that.
 */

import { z } from "zod";
import { HIDDEN_LEADERS } from "../../checkers/effects/unobserved.ts";
import type { Operation } from "../../core/history/history.ts";
import { unmetIn } from "../../core/history/unmet.ts";
import type { PlanInput } from "../../core/plan.ts";
import { classify, namesDefect } from "../../core/result/error-kinds.ts";
import type { Run } from "../../core/runner/run.ts";
import { withAwaitedCalls } from "../../core/script/awaited.ts";
import { unservedSteps } from "../../core/script/outcomes.ts";
import { playOf, withSteps } from "../../core/script/play.ts";
import { UsageError } from "../../core/usage-error.ts";
import { RAFT_INVARIANTS, RULES } from "../../protocols/raft/breaches.ts";
import { reasonOf } from "../run/best-effort.ts";
import { otherAims } from "./aims.ts";
import { passesNeeded, Rate, type Reproducer } from "./reproducer.ts";
import { variationOf } from "./timings.ts";

export interface Lab {
  /** Rejects with UsageError if the plan cannot be run. */
  run(plan: PlanInput): Promise<Run>;
  /** Whether the run shows the bug. */
  shows(run: Run, plan: PlanInput): boolean;
  /** Why no further run may start, if so. */
  limit?(): string | undefined;
  /** Whether the passes so far have to do, although the rate asks for more. It is asked only once a run has passed. */
  isTimeUp?(): boolean;
  /** The variation that follows the plan itself, so that each campaign has other seeds. */
  readonly first?: number | undefined;
  /** The signatures of the bug. A run that has checked none of them is no pass. */
  readonly signatures?: readonly string[] | undefined;
  /** The checkers that have caught the bug. A run in which none of them has run is no pass either. */
  readonly checkers?: readonly string[] | undefined;
  /** Whether variations have only another seed. */
  readonly keepsTimings?: boolean | undefined;
}

const EvidenceFields = z.object({
  /** How many runs were made, how many passes count, and how many the rate asks for. A night may have time for fewer. */
  runs: z.number(),
  counted: z.number(),
  needed: z.number(),
  /** How often the reproducer failed while the bug was there. */
  rate: Rate,
  /** Set if the reproducer decided nothing, and all of so many cases near it passed instead. */
  explored: z.number().exactOptional(),
  /** Set if the first reproducer decided nothing, so that the passes and the rate are those of a later one. */
  isFallback: z.boolean().exactOptional(),
  /** Why that first reproducer decided nothing. */
  whyFallback: z.string().exactOptional(),
  /** The steps, counted from 1, whose condition or role no longer comes. The passes are those of the script without it. */
  lapsedSteps: z.array(z.number()).readonly().exactOptional(),
});
/** What the runs of a reproducer have shown. */
export interface Evidence extends Readonly<z.infer<typeof EvidenceFields>> {}
export const Evidence: z.ZodType<Evidence> = EvidenceFields;

export interface Presence extends Evidence {
  readonly state: "there" | "gone" | "unknown";
  /** The plan that failed. */
  readonly failing?: PlanInput | undefined;
  /** Set if that plan is not the bug's script, but its faults under random load. */
  readonly isUnderLoad?: boolean;
  /** Why it is unknown. */
  readonly why?: string | undefined;
  /** Set if it is unknown because the script misses its moment, as when a fix has removed the call that it aims at. */
  readonly isMoot?: boolean;
  /** Set if it is unknown because the script cannot be run at all. Other plans may lack the very step that was refused. */
  readonly isRefused?: boolean;
  /** If it is moot: the positions of the steps that the script's own settings let go on without their condition or role. */
  readonly unserved?: readonly number[];
}

/** A reproducer decides nothing once so many runs did not count, beyond three for each that did. */
const MOST_IN_VAIN = 8;
/** The seconds for which a step waits before its condition counts as one that never comes. */
const LONG_WAIT = 30;
/** The functions of the built-in workloads that change data without a condition. */
const CHANGES = ["write", "delete", "add", "append"];
/** Not Found and Not Implemented. */
const UNSUPPORTED = [404, 501];

export const NO_PLAN: Presence = {
  state: "unknown",
  why: "no failing run of it is stored, so there is nothing to repeat",
  ...{ runs: 0, counted: 0, needed: 0, rate: { failed: 0, runs: 0 } },
};

/** The first of the reproducers that decides anything decides. After a refused one, the others can only show the bug. */
export async function presenceOf(reproducers: readonly Reproducer[], lab: Lab): Promise<Presence> {
  let first: Presence | undefined;
  let refused: Presence | undefined;
  let runs = 0;
  for (const reproducer of reproducers) {
    const fallback = first && { isFallback: true, ...(first.why && { whyFallback: first.why }) };
    const presence: Presence = { ...(await presenceBy(reproducer, lab)), ...fallback };
    runs += presence.runs;
    if (presence.state === "there") return { ...presence, runs };
    if (presence.state === "gone") return { ...(refused ?? presence), runs };
    if (presence.isRefused) refused ??= presence;
    // Why the best reproducer decided nothing says more than a limit that has left the next one no pass.
    if (lab.limit?.() !== undefined)
      return { ...(refused ?? ((presence.counted === 0 && first) || presence)), runs };
    first ??= presence;
  }
  const lapsed = refused ? undefined : await withoutConditions(reproducers[0], first?.unserved, lab);
  runs += lapsed?.runs ?? 0;
  return { ...(lapsed && lapsed.state !== "unknown" ? lapsed : (first ?? NO_PLAN)), runs };
}

/**
 * A fix may rightly end the service that a step waits for, since `outageWait` and `essentialNodes` apply only while none
 * is required. So the script runs on without the condition, and again with a long wait, in case the condition has only
 * become late.
 */
async function withoutConditions(
  best: Reproducer | undefined,
  unserved: readonly number[] = [],
  lab: Lab,
): Promise<Presence | undefined> {
  const play = best && playOf(best.plan);
  if (best === undefined || play?.kind !== "steps" || unserved.length === 0) return undefined;
  const steps = play.steps.map((step, i) => (unserved.includes(i) ? { ...step, optional: true } : step));
  const plan = withSteps(best.plan, steps);
  const own = {
    ...(await presenceBy({ ...best, plan, passes: 0 }, lab)),
    lapsedSteps: unserved.map((i) => i + 1),
  };
  if (own.state !== "gone" || Number(plan.outageWait ?? LONG_WAIT) >= LONG_WAIT) return own;
  const patient = await presenceBy({ ...best, plan: { ...plan, outageWait: LONG_WAIT }, passes: 0 }, lab);
  return { ...(patient.state === "gone" ? own : patient), runs: own.runs + patient.runs };
}

/** The same rule for so many passes of the first reproducer that were made elsewhere. */
export function presenceAfter([best]: readonly Rate[], passes: number): Presence {
  if (best === undefined) return NO_PLAN;
  const rate = Rate.parse(best);
  const evidence = { runs: 0, counted: passes, needed: passesNeeded(rate), rate };
  if (passes >= evidence.needed) return { state: "gone", ...evidence };
  return { state: "unknown", why: "too few runs have passed", ...evidence };
}

export function evidenceOf(evidence: Evidence): Evidence {
  const { runs, counted, needed, rate, explored, isFallback, whyFallback, lapsedSteps } = evidence;
  return {
    runs,
    counted,
    needed,
    rate,
    ...(explored !== undefined && { explored }),
    ...(isFallback && { isFallback }),
    ...(whyFallback && { whyFallback }),
    ...(lapsedSteps && { lapsedSteps }),
  };
}

async function presenceBy({ plan, passes = 0, ...rate }: Reproducer, lab: Lab): Promise<Presence> {
  let [runs, fresh, needed] = [0, 0, passesNeeded(rate)];
  /** The other aims of a case that have yet to run, and the plans whose variations follow them. */
  let aims: PlanInput[] = [];
  let bases = [plan];
  /** Why the latest run was no pass. If none has counted, that says more than a limit. */
  let why: string | undefined;
  const whyLimited = (): string | undefined => {
    const limit = lab.limit?.();
    return limit && ((fresh === 0 && why) || limit);
  };
  const answer = (
    state: Presence["state"],
    rest: Pick<Presence, "why" | "failing" | "isMoot" | "isRefused" | "unserved"> = {},
  ): Presence => ({
    ...{ state, runs, counted: passes + fresh, needed, rate },
    ...rest,
  });
  /** The latest plan again, if its run has passed without waiting for a call. Only the run that waits can count. */
  let awaited: PlanInput | undefined;
  const play = playOf(plan);
  const unserved = new Set<number>();
  for (let i = 0; passes + fresh < needed || fresh === 0; i += awaited === undefined ? 1 : 0) {
    if (fresh > 0 && lab.isTimeUp?.()) break;
    const limit = whyLimited();
    if (limit !== undefined) return answer("unknown", { why: limit });
    const varied =
      awaited ??
      aims.shift() ??
      variationOf(bases[i % bases.length] ?? plan, i && i + (lab.first ?? 0), lab.keepsTimings);
    const outcome = await attempt(varied, lab);
    if (outcome instanceof UsageError) {
      const cause = whyLimited();
      const isRefused = cause === undefined && fresh === 0;
      return answer("unknown", { why: cause ?? `its plan cannot be run: ${reasonOf(outcome)}`, isRefused });
    }
    runs++;
    if (lab.shows(outcome, varied)) return answer("there", { failing: varied });
    if (i === 0) {
      const all = otherAims(plan, outcome.course);
      aims = [...all];
      needed += all.length;
      if (outcome.result.vacuous && all.length > 0) bases = all;
    }
    if (play.kind === "steps")
      for (const step of unservedSteps(play.steps, outcome.result.missedSteps)) unserved.add(step);
    why = whyNoPass(outcome, varied, lab);
    awaited = why === undefined ? withAwaitedCalls(varied, outcome.result) : undefined;
    if (awaited !== undefined) continue;
    if (why === undefined) fresh++;
    else if (runs - fresh >= MOST_IN_VAIN + 3 * fresh)
      return answer("unknown", {
        why,
        isMoot: missesMoment(outcome),
        ...(unserved.size > 0 && { unserved: [...unserved].sort((a, b) => a - b) }),
      });
  }
  return answer("gone");
}

/** Runs other seeds and timings until `enough` have failed, or `most` have run. The plan's own run was chosen for failing. */
export async function rateOf(plan: PlanInput, lab: Lab, enough: number, most: number): Promise<Rate> {
  const rate = { failed: 0, runs: 0 };
  for (let i = 1; i <= most && rate.failed < enough && lab.limit?.() === undefined; i++) {
    const varied = variationOf(plan, i, lab.keepsTimings);
    const outcome = await attempt(varied, lab);
    if (outcome instanceof UsageError) break;
    const isFailed = lab.shows(outcome, varied);
    if (isFailed) rate.failed++;
    if (isFailed || whyNoPass(outcome, varied) === undefined) rate.runs++;
  }
  return rate;
}

function attempt(plan: PlanInput, lab: Lab): Promise<Run | UsageError> {
  return lab.run(plan).catch((error: unknown) => {
    if (error instanceof UsageError) return error;
    throw error;
  });
}

/** Undefined if the run is valid, its faults took effect, and its conditions held. */
function whyNoPass(
  { result, history }: Run,
  plan: PlanInput,
  { signatures = [], checkers = [] }: Pick<Lab, "signatures" | "checkers"> = {},
): string | undefined {
  if (result.validity === "invalid") return `its run now fails in another way: ${result.summary}`;
  const unmet = unmetIn(history);
  if (unmet !== undefined) return `its script does not reach the situation: ${unmet.lack}`;
  if (result.validity === "unknown") return `its run gives no verdict: ${result.summary}`;
  const lost = plan.services === undefined ? unsupportedChange(history) : undefined;
  if (lost !== undefined) return `no ${lost.f} of its script succeeds any more: ${lost.error}`;
  if (signatures.length > 0 && signatures.every((each) => isUnchecked(each, result)))
    return "the messages of its runs cannot be checked for the rule that it broke";
  if (checkers.length > 0 && result.verdicts.every(({ checker }) => !checkers.includes(checker)))
    return `the checker "${checkers[0]}", which caught it, no longer runs`;
  const own = checkers.flatMap((name) => result.verdicts.filter(({ checker }) => checker === name));
  if (own[0] && own.every(({ isUnexercised }) => isUnexercised))
    return `its run gives no verdict: ${own[0].checker}: ${own[0].reason}`;
  if (!result.vacuous) return whyUnobserved(result);
  if (result.missedSteps) return `a step of its script does not happen any more: ${result.summary}`;
  return result.faults.some(({ starts }) => starts > 0)
    ? "a fault that its run injects has no effect any more"
    : "none of its plan's faults starts; if it needs none, give it faults: []";
}

function whyUnobserved({ verdicts }: Run["result"]): string | undefined {
  const omissions = verdicts.flatMap(({ notCompared = [] }) => notCompared);
  const hidden = omissions.find(({ what }) => what === HIDDEN_LEADERS);
  return hidden && `its run could have missed a second leader: ${hidden.detail}`;
}

/** A change of data that the system no longer offers. Any other refusal may be the fix, as when a deposed leader refuses a write. */
function unsupportedChange(history: Run["history"]): Operation | undefined {
  return CHANGES.map((f) => history.byFunction(f))
    .filter((calls) => calls.every(({ type }) => type !== "ok"))
    .flat()
    .find((call) => UNSUPPORTED.includes(classify(call, false).status ?? 0) || namesDefect(call.error ?? ""));
}

function missesMoment({ result, history }: Run): boolean {
  if (result.validity === "invalid") return false;
  return unmetIn(history) !== undefined || (result.validity === "valid" && result.vacuous);
}

/** A run is valid without those rules of Raft that its messages do not support. */
function isUnchecked(signature: string, { verdicts }: Run["result"]): boolean {
  const [, broken] =
    Object.entries(RULES).find(([name]) => signature === `${RAFT_INVARIANTS}: ${name}`) ?? [];
  if (broken === undefined) return false;
  const verdict = verdicts.find(({ checker }) => checker === RAFT_INVARIANTS);
  return verdict === undefined || verdict.notCompared?.some(({ what }) => what === broken.rule) === true;
}

/** Shrinks a script by roles. It stays one, since roles and conditions hold with other seeds and on other backends. */

import { type Fields, faultSpans, fields } from "../../../core/history/fault-spans.ts";
import type { Operation } from "../../../core/history/history.ts";
import { unmetIn } from "../../../core/history/unmet.ts";
import { withFewerNodes } from "../../../core/plan/regions.ts";
import { nodeNames } from "../../../core/plan/services.ts";
import type { Plan } from "../../../core/plan.ts";
import { failuresOf, hasSymptom, isSeen, LIVENESS, proofOf } from "../../../core/result/failure.ts";
import { STALL } from "../../../core/runtime/stalls.ts";
import { withOptionalSteps } from "../../../core/script/outcomes.ts";
import { sizeOf } from "../../../core/script/play.ts";
import { STEP_UNSERVED, stepAt } from "../../../core/script/position.ts";
import { type Step, wordsOf } from "../../../core/script/steps.ts";
import { withoutSteps } from "../../../core/script/without-steps.ts";
import { ddmin } from "./ddmin.ts";
import { endingFault, shownAt } from "./ending.ts";
import { withKills } from "./kills.ts";
import { keepingCause, ownOptions } from "./own-options.ts";
import { changedSettings, withValue } from "./settings.ts";
import { type Found, SEEDS, type Shrinking } from "./shrinking.ts";
import { playing } from "./small-scripts.ts";

type Edit = (plan: Plan) => Plan;

/** The fields that a short script seldom depends on. */
const INCIDENTAL = [
  ...([
    "rate",
    "duration",
    "faultInterval",
    "faultDuration",
    "swarm",
    "failFast",
    "measuredLoad",
    "probeInterval",
    "networkFaults",
    "failOn",
    "budget",
  ] as const),
  ...(["bootSeed", "concurrency", "timeout"] as const),
];

/** A script in which every step was served need not say how long a step waits in vain. */
const WITHOUT_OUTAGES: readonly Edit[] = ["outageWait", "essentialNodes"].map(
  (field) => (plan) => withValue(plan, field, undefined),
);

/** A script that needs more calls is not thinned further, since each further step would cost seconds to remove. */
const MOST_THINNED_CALLS = 500;

/** Leaves the steps and settings that the failure needs. The last step is then the one that fails, if any can be. */
export async function thinSteps(shrinking: Shrinking): Promise<void> {
  shrinking.allowed = 1;
  shrinking.needsSymptom = hasSymptom(shrinking.best.run.result);
  await shrinking.controlled(() => new Thinning(shrinking).run());
  const { plan, run } = shrinking.best;
  const scriptSteps = withOptionalSteps(plan.scriptSteps ?? [], run.result.missedSteps);
  shrinking.best = { ...shrinking.best, plan: { ...plan, scriptSteps } };
  shrinking.isCutShort = shrinking.isOver;
}

class Thinning {
  readonly #shrinking: Shrinking;
  /** How many seeds a smaller script gets to fail. */
  readonly #seeds: number;

  constructor(shrinking: Shrinking) {
    this.#shrinking = shrinking;
    this.#seeds = shrinking.options.costly === true ? 1 : SEEDS;
  }

  async run(): Promise<void> {
    const shrinking = this.#shrinking;
    const { defaults } = shrinking.space;
    await this.#spellOut();
    await this.#keepProof();
    await this.#apply(INCIDENTAL.map((field) => (plan) => withValue(plan, field, defaults[field])));
    await this.#simplifyStalls();
    await this.#remove(({ fault }) => fault !== undefined);
    if (this.#isLong) await this.#repeatLess();
    if (this.#isLong) return this.#apply([withKills]);
    await this.#remove(({ f, load }) => (f ?? load) !== undefined);
    await this.#remove(({ f, load, fault }) => (f ?? load ?? fault) === undefined, true);
    for (const edit of [withKills, withThreeNodes]) await this.#apply([edit]);
    await this.#repeatLess();
    await this.#narrow();
    await this.#apply([
      withoutUnusedNames,
      ...(shrinking.plan.workload === "register" ? [withOneKey, withValues] : []),
    ]);
    if (shrinking.best.run.trace.every(({ kind }) => kind !== STEP_UNSERVED))
      await this.#apply(WITHOUT_OUTAGES);
    // A default may be weaker than what was tested, so no search follows.
    const settings = changedSettings(shrinking.plan, defaults);
    if (await keepingCause(shrinking, () => this.#apply(settings.map(({ reset }) => reset)))) return;
    const own = ownOptions(shrinking).map((name) => `${shrinking.space.group}.${name}=`);
    const others = settings.filter(({ text }) => !own.some((each) => text.startsWith(each)));
    await this.#apply(others.map(({ reset }) => reset));
  }

  get #steps(): readonly Step[] {
    return this.#shrinking.plan.scriptSteps ?? [];
  }

  get #isLong(): boolean {
    return sizeOf(this.#shrinking.plan).operations > MOST_THINNED_CALLS;
  }

  /** If a probe or the end of the run has shown the failure, steps that do the same take its place. */
  async #spellOut(): Promise<void> {
    const { best } = this.#shrinking;
    if (failingStep(best) !== undefined) return;
    const culprit = proofsIn(best)[0]?.at(-1);
    const position = culprit && stepAt(best.run, culprit.invokeTime);
    const calls = (on?: string): Step[] =>
      culprit ? [{ f: culprit.f, ...(on && { on }) }] : [{ until: "writable" }];
    const isHealed = ({ fault, duration, as }: Step, i: number): boolean =>
      fault === undefined || duration === 0 || this.#steps.slice(i).some(({ heal }) => heal && heal === as);
    const healed: Step[] = [...this.#steps, ...(this.#steps.every(isHealed) ? [] : [{ heal: "all" }])];
    const fault = endingFault(best);
    const turn = (target: string): Step[] => [...healed, { fault, target, as: "away" }, ...calls()];
    const scripts =
      position === undefined
        ? [...(fault ? ["leader", "follower"].map(turn) : []), [...healed, ...calls()]]
        : [[...this.#steps.slice(0, position), ...calls()]];
    for (const steps of scripts)
      if (await this.#accept(playing(best.plan, [...steps, ...calls("all")]), { isSpelled: true })) return;
  }

  /**
   * A random stall gets the point that it has hit. The count of arrivals changes whenever a step goes, so each stall then
   * holds the first thread at its point, if that fails too.
   */
  async #simplifyStalls(): Promise<void> {
    for (const [i, step] of this.#steps.entries()) {
      if (step.fault !== STALL) continue;
      const { best } = this.#shrinking;
      const own = faultSpans(best.run.history).find(
        ({ fault, from }) => fault === STALL && stepAt(best.run, from) === i,
      );
      const { call, in: inside, nth = 1 } = fields(fields(own?.healed ?? null).held ?? step.value ?? null);
      if (call === undefined || inside === undefined) continue;
      const { chance: _, nth: __, ...rest } = fields(step.value ?? null);
      const at =
        (value: Fields): Edit =>
        (plan) => ({
          ...plan,
          scriptSteps: plan.scriptSteps?.with(i, { ...step, value: { ...rest, call, in: inside, ...value } }),
        });
      if (nth === 1 && fields(step.value ?? null).chance === undefined) continue;
      if (!(await this.#accept(at({})(best.plan)))) await this.#apply([at({ nth })]);
    }
  }

  /** Ends the script at its failure, if possible with only the calls that prove it. */
  async #keepProof(): Promise<void> {
    const { best } = this.#shrinking;
    const last = failingStep(best) ?? Infinity;
    const proof = proofsIn(best)[0]?.map(({ invokeTime }) => stepAt(best.run, invokeTime));
    const isSpare = ({ f }: Step, i: number): boolean => f !== undefined && proof?.includes(i) === false;
    if (!(await this.#accept(withoutSteps(best.plan, (step, i) => i > last || isSpare(step, i)))))
      await this.#accept(withoutSteps(best.plan, (_, i) => i > last));
  }

  /** Waits and heals make a script reliable, so one goes only if the rest `isConfirmed` by a second seed. */
  async #remove(isCandidate: (step: Step) => boolean, isConfirmed = false): Promise<void> {
    const { best, needsSymptom } = this.#shrinking;
    const failing = needsSymptom ? failingStep(best) : undefined;
    const positions = this.#steps.flatMap((step, i) => (isCandidate(step) && i !== failing ? i : []));
    await ddmin(positions, (kept) => {
      const plan = withoutSteps(best.plan, (_, i) => positions.includes(i) && !kept.includes(i));
      return this.#accept({ ...plan, seed: this.#shrinking.plan.seed }, { isConfirmed });
    });
  }

  async #repeatLess(): Promise<void> {
    for (const [i, { times = 1, ...once }] of this.#steps.entries()) {
      if (times === 1 || (await this.#replace(i, once))) continue;
      for (let fewer = times >> 1; fewer > 1 && (await this.#replace(i, { ...once, times: fewer }));)
        fewer >>= 1;
    }
  }

  /** Sends the call that fails to one node instead of several. */
  async #narrow(): Promise<void> {
    const position = failingStep(this.#shrinking.best) ?? -1;
    const step = this.#steps[position];
    if (step?.f === undefined || !["all", "rest", "followers"].includes(step.on ?? "")) return;
    const names = this.#steps.slice(0, position).flatMap(({ as }) => as ?? []);
    for (const on of [...names, "leader", "follower"])
      if (await this.#replace(position, { ...step, on })) return;
  }

  #replace(position: number, step: Step): Promise<boolean> {
    const plan = { ...this.#shrinking.plan, scriptSteps: this.#steps.with(position, step) };
    return this.#accept(plan, { isConfirmed: true });
  }

  /** Makes as many of the edits as it can. Mostly that is all of them, in one run. */
  async #apply(all: readonly Edit[]): Promise<void> {
    const { plan } = this.#shrinking;
    const edits = all.filter((edit) => JSON.stringify(edit(plan)) !== JSON.stringify(plan));
    if (edits.length === 0 || (await this.#accept(edits.reduce((edited, edit) => edit(edited), plan))))
      return;
    if (edits.length === 1) return;
    await this.#apply(edits.slice(0, edits.length >> 1));
    await this.#apply(edits.slice(edits.length >> 1));
  }

  /** Once a step shows the failure, the end of the run may not take its place again. */
  async #accept(
    plan: Plan,
    { isConfirmed = false, isSpelled = failingStep(this.#shrinking.best) !== undefined } = {},
  ): Promise<boolean> {
    const failing: Found[] = [];
    const wanted = isConfirmed ? 2 : 1;
    const seeds = isConfirmed ? Math.max(2, this.#seeds - 1) : this.#seeds;
    for (let i = 0; failing.length < wanted && failing.length + seeds - i >= wanted; i++) {
      const found = await this.#shrinking.fail({ ...plan, seed: plan.seed + i });
      if (found !== undefined && (!isSpelled || failingStep(found) !== undefined)) failing.push(found);
    }
    if (failing.length === wanted) this.#shrinking.take(failing[0] as Found);
    return failing.length === wanted;
  }
}

/** For each anomaly that clients saw, the operations that prove it in the order of their ends. The earliest comes first. */
function proofsIn({ run }: Found): Operation[][] {
  const endOf = (op: Operation | undefined): number => (op?.type === "ok" ? op.completeIndex : -1);
  const kinds = new Map(failuresOf(run.result).map((failure) => [JSON.stringify(failure), failure]));
  return [...kinds.values()]
    .filter(({ checker }) => isSeen(checker) && !LIVENESS.has(checker))
    .map((failure) => proofOf(run, failure).toSorted((a, b) => endOf(a) - endOf(b)))
    .sort((a, b) => endOf(a.at(-1)) - endOf(b.at(-1)));
}

/** The position of the call that got a wrong result, or else of the step during which something broke. */
function failingStep(found: Found): number | undefined {
  const { plan, run, failure } = found;
  const culprit = proofsIn(found)[0]?.at(-1);
  const unmet = culprit === undefined && LIVENESS.has(failure.checker) ? unmetIn(run.history) : undefined;
  if (unmet !== undefined) return unmet.step;
  const position = stepAt(run, culprit?.invokeTime ?? shownAt(run, failure));
  const isLoading = plan.scriptSteps?.some(({ load }) => load) === true;
  const isOwn = culprit === undefined || isLoading || plan.scriptSteps?.[position ?? -1]?.f === culprit.f;
  return isOwn ? position : undefined;
}

function mapped(plan: Plan, change: (step: Step) => Step): Plan {
  return { ...plan, scriptSteps: plan.scriptSteps?.map(change) };
}

function withThreeNodes(plan: Plan): Plan {
  const smaller = withFewerNodes(plan, 3);
  const essentialNodes = plan.essentialNodes?.filter((node) => nodeNames(smaller.nodes).includes(node));
  return essentialNodes === undefined ? smaller : { ...smaller, essentialNodes };
}

function withoutUnusedNames(plan: Plan): Plan {
  const used = plan.scriptSteps?.flatMap(({ on, target, heal }) => wordsOf([on, target, heal].join())) ?? [];
  return mapped(plan, (step) => {
    const { as = "", ...unnamed } = step;
    return used.includes(as) ? step : unnamed;
  });
}

function withOneKey(plan: Plan): Plan {
  const keys = new Set(plan.scriptSteps?.flatMap(({ f, key }) => (f === undefined ? [] : [key])));
  return keys.size > 1 ? mapped(plan, ({ key: _, ...step }) => step) : plan;
}

/** A drawn value is a serial that also counts the probes, so a reader could not find it in the script. */
function withValues(plan: Plan): Plan {
  if (plan.scriptSteps?.some(({ f, value, load }) => load || (f && value !== undefined))) return plan;
  let value = 0;
  const isSingle = ({ f, times, on = "" }: Step): boolean =>
    f === "write" && times === undefined && ["", "leader"].includes(on);
  return mapped(plan, (step) => (isSingle(step) ? { ...step, value: ++value } : step));
}

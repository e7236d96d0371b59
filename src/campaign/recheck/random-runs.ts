/**
 * The random runs that test a fix. They are drawn as those of a hunt are, so a store's runs are dense, with any victim and
 * with outages of any length. But each has the bug's own faults, and most have one more.
 */
import type { Fault } from "../../../core/fault.ts";
import { nodeNames } from "../../../core/plan/services.ts";
import type { Plan, PlanInput } from "../../../core/plan.ts";
import { type Random, seededRandom } from "../../../core/runtime/random.ts";
import { playOf } from "../../../core/script/play.ts";
import type { Registry } from "../../registry.ts";
import { isOutage } from "../../search/dense/outages.ts";
import { isRequest } from "../../search/dense/requests.ts";
import { effectsOf } from "../explore/scripts/plans.ts";
import { Hunter } from "../hunt/hunter.ts";
import { Sizer } from "../hunt/size.ts";
import { drawTrial } from "../hunt/strategies/random.ts";
import type { Trial } from "../hunt/strategies/strategy.ts";
import { asRun, type HuntResult, type HuntTask } from "../hunt/trial.ts";
import { applies, type Space, spaceOf, type WorkloadChoice } from "../space/space.ts";
import { isSlow } from "../space/time.ts";

/** The shares of the runs that get one more outage, one more request of an operator, and one more fault of another kind. */
const CHANCES = { outage: 0.8, request: 0.6, other: 0.4 };
/** A plan with more faults was not shrunk, so each run takes only about so many of them. */
const MOST_OWN = 3;
/** In seconds. A longer original run would take the whole search. */
const LONGEST_ORIGINAL = 600;

/**
 * The faults of the search are all that the system is meant to survive.
 *
 * If the system declares its faults, those that the user named were only a focus. Of the named faults, the search then
 * adds only those that the bug needs, since the user has called the failure under them a bug. If the system declares
 * nothing, the named faults are all that anybody has said it survives, so they are a limit. The random faults of a single
 * run are added too, but a script says nothing about other victims of its faults.
 */
export function spaceAround(plan: Plan, input: PlanInput, project: Registry): Space {
  const { faults: named, ...open } = input;
  const isRandom = playOf(plan).kind === "load" && !plan.faultSchedule && plan.place === input.place;
  const faults = named ?? (isRandom ? plan.faults : undefined);
  if (faults === undefined) return spaceOf(open, project);
  const narrow = spaceOf({ ...open, faults }, project);
  const { swarm, defaults } = narrow.system;
  if (named && (swarm?.faults ?? swarm?.allFaultsExcept ?? defaults?.faults) === undefined) return narrow;
  const space = spaceOf(open, project);
  const added = ownAmong(narrow.faults, plan).filter(({ name }) =>
    space.faults.every((each) => each.name !== name),
  );
  return { ...space, faults: [...space.faults, ...added] };
}

function ownAmong(faults: readonly Fault[], plan: Plan): Fault[] {
  const names = plan.scriptSteps ? effectsOf(plan.scriptSteps) : plan.faults;
  return faults.filter(({ name }) => names.includes(name));
}

export class RandomRuns {
  readonly ownFaults: readonly Fault[];
  /** It measures the system's failover and its cost. */
  readonly #hunter: Hunter;
  readonly #random: Random;
  /** The other faults. The fault that has waited longest for its turn comes first. */
  #waiting: readonly Fault[];
  #number = 0;
  /** The run that first showed the bug, until it has been repeated. */
  #original: Plan | undefined;

  constructor(plan: Plan, space: Space, seed: number, original?: Plan) {
    this.#original = original && mayRepeat(original, space) ? original : undefined;
    this.ownFaults = ownAmong(space.faults, plan);
    this.#hunter = new Hunter(space, seed, undefined, new Sizer());
    this.#random = seededRandom(seed).fork("random runs");
    this.#waiting = this.#random
      .shuffle(space.faults)
      .filter(
        (each) =>
          !this.ownFaults.includes(each) &&
          applies(space, each, plan.workload) &&
          !isSlow({ faults: [each.name] }),
      );
  }

  /** The store need not serve without its `essential` nodes. Throws UsageError if no plan can be run. */
  next(secondsLeft: number, essential: readonly string[]): Trial {
    const [hunter, original] = [this.#hunter, this.#original];
    this.#original = undefined;
    // Without a budget, no plan may depend on the speed of the machine.
    const isEstimated = secondsLeft === Infinity;
    if (original !== undefined) {
      const { seed, workload, faults } = original;
      return { plan: original, draft: { seed, workload, faults, choices: {} }, isEstimated };
    }
    const number = ++this.#number;
    const random = this.#random.fork(number);
    // Only the strategies of a hunt outlast the timers, leases and watches of a service.
    if (hunter.space.system.services && hunter.space.deterministic && number > 1 && random.chance(0.5))
      return { ...hunter.next(), isEstimated };
    const workload = hunter.space.workloads[0] as WorkloadChoice;
    // A bug that has shown with the user's own timing of faults is looked for with that timing.
    const isPlain = hunter.space.fixed.faultInterval !== undefined;
    const trial = drawTrial(
      hunter,
      { number, random, workload, secondsLeft, isPlain },
      this.#drawFaults(random),
    );
    const essentialNodes = nodeNames(trial.plan.nodes ?? 0).filter((node) => essential.includes(node));
    const plan = essentialNodes.length > 0 ? { essentialNodes, ...trial.plan } : trial.plan;
    return { ...trial, plan, isEstimated };
  }

  /** Returns the plan that repeats the run. */
  absorb(task: HuntTask, result: HuntResult): PlanInput {
    this.#hunter.absorb(task, result);
    return result.validity === "broken" ? task.plan : asRun(task, result).plan;
  }

  #drawFaults(random: Random): readonly Fault[] {
    const { ownFaults } = this;
    if (this.#number === 1 || (ownFaults.length === 0 && random.chance(1 / 3))) return ownFaults;
    const more = Object.entries(CHANCES).flatMap(([kind, chance]) =>
      random.chance(chance) ? (this.#waiting.find((each) => kindOf(each) === kind) ?? []) : [],
    );
    this.#waiting = [...this.#waiting.filter((each) => !more.includes(each)), ...more];
    return [...ownFaults.filter(() => random.chance(MOST_OWN / ownFaults.length)), ...more];
  }
}

function mayRepeat(plan: Plan, { deterministic, place, faults }: Space): boolean {
  const isSurvived = plan.faults.every((fault) => faults.some(({ name }) => name === fault));
  const isShortLoad = playOf(plan).kind === "load" && plan.duration <= LONGEST_ORIGINAL;
  return deterministic && plan.place === place && isShortLoad && isSurvived;
}

function kindOf(fault: Fault): keyof typeof CHANCES {
  return isOutage(fault) ? "outage" : isRequest(fault) ? "request" : "other";
}

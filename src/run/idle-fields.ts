/** Finds the fields of a script, and those beside it, that have no effect. Released plans have such fields, and still run. */
import { type Fault, takesShape } from "../../core/fault.ts";
import { limit } from "../../core/generator/combinators.ts";
import { simulate } from "../../core/generator/simulate.ts";
import { nemesis } from "../../core/generator/threads.ts";
import { faultCall } from "../../core/history/fault-call.ts";
import { fields } from "../../core/history/fault-spans.ts";
import { isObject } from "../../core/history/json.ts";
import type { ServiceNodes } from "../../core/plan/services.ts";
import { factsOf, type Plan, type PlanInput, type ScriptedCall, statedSteps } from "../../core/plan.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { playOf } from "../../core/script/play.ts";
import type { Step } from "../../core/script/steps.ts";
import { faults as builtins } from "../../nemesis/index.ts";
import { namesZone, partitionShapes } from "../../nemesis/targets.ts";
import { fieldsOfFault } from "../../nemesis/values.ts";

/** Why a field of a valid plan has no effect beside its script, if so. */
export function whyOverridden(field: string, plan: PlanInput): string | undefined {
  const [play, { decides }] = [playOf(plan), factsOf(field)];
  if (decides === "stepTimes") return play.kind === "steps" ? undefined : "the plan has no script by roles";
  if (decides === undefined || (play.kind !== "steps" && play.kind !== "calls")) return undefined;
  const steps = play.kind === "steps" ? play.steps : [];
  const faults = steps.filter(({ fault }) => fault !== undefined);
  const isExceeded = faults.some(({ duration = Infinity }) => duration > Number(plan.maxFaultDuration));
  const isAimed = faults.every(({ target, value }) => (target ?? value) !== undefined);
  const why = {
    length: ", which runs once, to its end",
    arrivals: ", which says when its requests are sent",
    pace: !steps.some(({ load }) => load) && " without a step { load: true }",
    faultTimes: ", which says when its faults start and end",
    faultEnds: (isExceeded || play.kind === "calls") && ", which says when its faults end",
    targets: isAimed && ", which names its targets",
  }[decides];
  return why ? `the plan has a script${why}` : undefined;
}

/** A sentence for each field of a fault's step or call that has no effect, apart from those in the value of a start. */
export function idleStepFields(
  plan: Plan,
  faults: readonly Fault[],
  services: readonly ServiceNodes[],
): string[] {
  const steps = statedSteps(plan);
  const ofSteps = steps.map(({ path, step }, i) => {
    const fault = faults.find(({ name }) => name === step.fault);
    const isLast = step.load === true && i === steps.length - 1;
    return [
      path,
      fault
        ? idleAim(step, fault, services, plan)
        : isLast && "load has no effect: the script ends there, so add a wait",
    ];
  });
  const ofCalls = (plan.script ?? []).map((call, i) => [
    `script.${i}`,
    call.thread === undefined && idleInCall(call),
  ]);
  return [...ofSteps, ...steps.map(({ path, step }) => [path, idleInValue(step)]), ...ofCalls].flatMap(
    ([path, remark]) => (remark ? `${path}.${remark}.` : []),
  );
}

function idleAim(
  { target, value }: Step,
  fault: Fault,
  services: readonly ServiceNodes[],
  plan: Plan,
): string | undefined {
  if (target === undefined) return undefined;
  const { name } = fault;
  const field = takesShape(fault.effect) ? "shape" : "target";
  if ((fields(value ?? null)[field] ?? target) !== target)
    return `value.${field} has no effect: the step has a target`;
  if (fault.needs.includes("requests")) return undefined;
  if (builtins.every((each) => each.name !== name || each.isOptIn !== fault.isOptIn))
    return isObject(value ?? {}) ? undefined : "value has no effect: beside a target, it must be a map";
  const isShape = namesZone(target) || partitionShapes.some((shape) => shape === target);
  if (field === "shape" || (fieldsOfFault(name).includes("target") && !isShape)) return undefined;
  const isUsed =
    value === undefined && usesTarget(fault, services, { ...plan, target: target.split(/[,|]/)[0] });
  return isUsed ? undefined : `target has no effect: ${target} does not apply to ${name}`;
}

/** A field that counts only beside another. */
function idleInValue({ fault, value = null }: Step): string | undefined {
  const given = fields(value);
  if (fault === "clock") {
    const field = given.kind === "drift" ? "byMs" : "rate";
    return field in given ? `value.${field} has no effect: the kind is ${given.kind}` : undefined;
  }
  if (fault !== "kill" && fault !== "power") return undefined;
  const needs = { nth: "afterSystemCall", afterSystemCall: "aimMs", atStartup: "aimMs" };
  const [field, other] =
    Object.entries(needs).find(([one, needed]) => one in given && !(needed in given)) ?? [];
  return field && `value.${field} has no effect without ${other}`;
}

function idleInCall({ f, key, value, expect }: ScriptedCall): string | undefined {
  if (key !== undefined || expect !== undefined)
    return `${key === undefined ? "expect" : "key"} has no effect: the call has no thread`;
  const isBare = value === null || (isObject(value) && Object.keys(value).every((field) => field === "span"));
  const { verb, fault } = faultCall(f);
  return verb === "heal" && !isBare && builtins.some(({ name, isOptIn }) => name === fault && !isOptIn)
    ? `value has no effect: ${f} takes only a span`
    : undefined;
}

/** How many draws of a fault are compared, since a single one may match the target by coincidence. */
const DRAWS = 8;

/** Whether the fault's draws depend on `--target`. This is sampled, so that it works for a user's faults too. */
export function usesTarget(fault: Fault, services: readonly ServiceNodes[], plan: Plan): boolean {
  const { target, regions } = plan;
  const firstCall = (seed: number, aim: { readonly target?: string }): string => {
    const options = {
      nodes: services.flatMap(({ nodes }) => nodes),
      services: plan.services && services,
      regions: regions?.nodes,
      interval: SECOND,
      span: SECOND / 2,
      random: seededRandom(seed),
    };
    return JSON.stringify(simulate(nemesis(limit(1, fault.schedule({ ...options, ...aim })))));
  };
  const seeds = Array.from({ length: DRAWS }, (_, seed) => seed);
  if (target === undefined) return true;
  return seeds.some((seed) => {
    const aimed = firstCall(seed, { target });
    return aimed.includes(`"target":${JSON.stringify(target)}`) || aimed !== firstCall(seed, {});
  });
}

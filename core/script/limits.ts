/**
 * Whether a script stays within the limits that a plan puts on faults. A plan with such limits may describe a system that
 * survives nothing more, so a script that Faultline generates or varies must keep them. A script that a user wrote need not.
 *
 * The check reads only the steps. Where the steps leave open which nodes a fault hits or how long it lasts, the script
 * counts as beyond the limit.
 */
import { fields } from "../history/fault-spans.ts";
import type { PlanInput } from "../plan.ts";
import { type Step, wordsOf } from "./steps.ts";

/** A field that is left out sets no limit. Without `nodes`, a minority is one node and a majority is two. */
export type Limits = Pick<PlanInput, "faults" | "target" | "maxFaultDuration" | "nodes">;

/** The nodes that one word of a target stands for. */
interface Victims {
  /** How many they are at most. */
  readonly count: number;
  /** The targets of a plan that include them, whatever their number. */
  readonly within: readonly string[];
}

/** The fields of a fault's value that keep a node down or hold a message back, in milliseconds. */
const DELAYS = ["downMs", "delayMs", "latencyMs", "holdMs", "forMs"] as const;

/** Says why the steps would exceed the plan's limits, as in "maxFaultDuration is 2 s, and a kill would last 5 s". */
export function whyBeyondLimits(steps: readonly Step[], plan: Limits): string | undefined {
  for (const [position, step] of steps.entries()) {
    if (step.fault === undefined) continue;
    const why =
      whyNotListed(step, plan) ?? whyOffTarget(steps, position, plan) ?? whyTooLong(steps, position, plan);
    if (why !== undefined) return why;
  }
  return undefined;
}

/** The fault of a step. A `restart` that says how it ends its nodes is a `kill` or a `power`. */
function kindOf({ fault = "", value }: Step): string {
  if (fault !== "restart" || value === undefined) return fault;
  return fields(value).power === true ? "power" : "kill";
}

function whyNotListed(step: Step, { faults }: Limits): string | undefined {
  const kind = kindOf(step);
  const isListed = faults === undefined || faults.some((name) => name === kind || name === step.fault);
  return isListed ? undefined : `${kind} is not among the plan's faults`;
}

function whyOffTarget(steps: readonly Step[], position: number, plan: Limits): string | undefined {
  const step = steps[position] as Step;
  const [{ target }, own] = [plan, targetOf(step)];
  // A step that names no nodes gets the plan's target.
  if (target === undefined || target === "all" || own === undefined) return undefined;
  const most = mostNodesOf(target, plan);
  const victims = victimsAt(steps, position, plan);
  const isWithin =
    most === undefined ? victims.every(({ within }) => within.includes(target)) : countOf(victims) <= most;
  if (own !== target && !isWithin) return `target is ${target}, and a ${step.fault} would hit ${own}`;
  // The random faults of one kind never overlap. A heal that follows at once only hands the fault over to other nodes.
  const next = steps.findIndex(({ heal }, later) => later > position && heal === undefined);
  const held = steps.flatMap((other, i) =>
    i < position && kindOf(other) === kindOf(step) && isActive(steps, i, next < 0 ? steps.length : next)
      ? victimsAt(steps, i, plan)
      : [],
  );
  return most !== undefined && countOf([...victims, ...held]) > most
    ? `target is ${target}, and a ${step.fault} would hit ${own} while another one lasts`
    : undefined;
}

function targetOf({ target, value = null }: Step): string | undefined {
  const given = target ?? fields(value).target ?? fields(value).shape;
  return typeof given === "string" ? given : undefined;
}

/** The number of nodes in a target that says only how many it has. */
function mostNodesOf(target: string, { nodes = 3 }: Limits): number | undefined {
  if (target === "one" || target === "isolate-one") return 1;
  if (target === "minority") return Math.max(1, Math.ceil(nodes / 2) - 1);
  if (target === "minority-third") return Math.max(1, Math.floor((nodes - 1) / 3));
  return target === "majority" ? Math.floor(nodes / 2) + 1 : undefined;
}

function countOf(victims: readonly Victims[]): number {
  return victims.reduce((sum, { count }) => sum + count, 0);
}

/** The nodes that the fault at `position` hits. No target of a plan includes a partition that cuts only some links. */
function victimsAt(steps: readonly Step[], position: number, plan: Limits): Victims[] {
  const target = targetOf(steps[position] as Step) ?? plan.target ?? "all";
  const [side = "", ...others] = target
    .split("|")
    .filter((each, _, all) => all.length === 1 || each !== "rest");
  if (others.length > 0) return [{ count: Infinity, within: [] }];
  return wordsOf(side).flatMap((word): Victims[] => {
    const named = steps.findLastIndex(({ as }, i) => i < position && as === word);
    if (named < 0) return [victimsOfWord(word, plan)];
    const { until } = steps[named] as Step;
    const victims =
      until === undefined
        ? victimsAt(steps, named, plan)
        : [{ count: 1, within: /^(new-|become-)?leader$/.test(until) ? ["leaders"] : [] }];
    // A node that takes part in the cluster again may have changed its role.
    const keepsRole = until === undefined ? isActive(steps, named, position) : named === position - 1;
    const isRole = (each: string): boolean => each === "leaders" || each === "followers";
    return victims.map(({ count, within }) => ({
      count,
      within: within.filter((each) => keepsRole || !isRole(each)),
    }));
  });
}

function victimsOfWord(word: string, plan: Limits): Victims {
  if (word === "leader" || word === "leaders") return { count: 1, within: ["leaders"] };
  if (word === "follower") return { count: 1, within: ["followers"] };
  if (word === "followers") return { count: (plan.nodes ?? Infinity) - 1, within: ["followers"] };
  // The nodes of a service are db-1, db-2 and so on, and db:minority is a part of them.
  const service = word.replace(/(-\d+|:.*)$/, "");
  return {
    count: /^(n|.+-)\d+$/.test(word) ? 1 : (mostNodesOf(word, plan) ?? Infinity),
    within: [word, service],
  };
}

/** Whether the fault at `start` may still last when the step at `position` begins. */
function isActive(steps: readonly Step[], start: number, position: number): boolean {
  const waited = steps.slice(start, position).reduce((sum, { wait = 0 }) => sum + wait, 0);
  return healOf(steps, start) >= position && waited < (steps[start]?.duration ?? Infinity);
}

/** The position of the step that heals the fault at `start`, or the length of the script if no step does. */
function healOf(steps: readonly Step[], start: number): number {
  const { fault, as } = steps[start] as Step;
  const healed = steps.findIndex(({ heal }, i) => i > start && heal && [fault, as, "all"].includes(heal));
  return healed < 0 ? steps.length : healed;
}

function whyTooLong(
  steps: readonly Step[],
  position: number,
  { maxFaultDuration }: Limits,
): string | undefined {
  if (maxFaultDuration === undefined) return undefined;
  const { fault, value = null } = steps[position] as Step;
  const given = fields(value);
  const span = secondsOfFault(steps, position);
  const delay =
    (Math.max(...DELAYS.map((field) => Number(given[field] ?? 0))) + Number(given.jitterMs ?? 0)) / 1_000;
  // A restart that waits for a call does no harm until then, and its heal brings the node back early.
  const isArmed = fault === "restart" && given.afterSystemCall !== undefined;
  const seconds = isArmed ? Math.min(span, delay) : Math.max(span, delay);
  if (seconds <= maxFaultDuration) return undefined;
  const length = seconds === Infinity ? "until the script heals it" : `${Number(seconds.toPrecision(3))} s`;
  return `maxFaultDuration is ${maxFaultDuration} s, and a ${fault} would last ${length}`;
}

/** The most seconds from the fault at `start` to its heal. A call or a condition before the heal may take any time. */
export function secondsOfFault(steps: readonly Step[], start: number): number {
  const { duration = Infinity, at: earliest = 0 } = steps[start] as Step;
  const healed = healOf(steps, start);
  if (steps.slice(start + 1, healed).some(({ f, until, fault }) => (f ?? until ?? fault) !== undefined))
    return duration;
  const timeAfter = (count: number): number =>
    steps.slice(0, count).reduce((now, { at = 0, wait = 0 }) => Math.max(now, at) + wait, 0);
  const seconds = timeAfter(healed + 1) - Math.max(earliest, timeAfter(start));
  // A sum of fractions must not exceed a limit by its rounding error.
  return Math.min(duration, Number(seconds.toFixed(9)));
}

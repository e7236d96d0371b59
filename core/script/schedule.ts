/** What a plan's other fields leave of its `faultSchedule`. A scheduled fault happens, or the run does not pass. */
import { fields } from "../history/fault-spans.ts";
import type { Plan, PlanInput } from "../plan.ts";
import type { Omission } from "../scope.ts";
import { playOf } from "./play.ts";
import type { Step } from "./steps.ts";

/** Why the entry at this position cannot happen, whatever the seed. A field that a partial plan lacks is no obstacle. */
export function whyUnplayable(
  plan: PlanInput,
  position: number,
): Required<Pick<Omission, "why" | "remedy">> | undefined {
  const { faultSchedule = [], faults, duration = Infinity } = plan;
  const entry = faultSchedule[position];
  if (entry === undefined) return undefined;
  const { at, fault } = entry;
  if (playOf(plan).kind !== "load")
    return {
      why: "the plan has a script, which replaces its schedule",
      remedy: "Make the fault a step of the script, or set `faultSchedule: []`.",
    };
  if (faults?.includes(fault) === false)
    return { why: `${fault} is not among the plan's faults`, remedy: `Add ${fault} to \`faults\`.` };
  return at >= duration
    ? { why: `the load ends after ${duration} s, before its ${fault}`, remedy: "Raise `duration`." }
    : undefined;
}

/** For a search that has dropped faults or shortened the load on purpose: the plan without the entries that cannot happen. */
export function withPlayableSchedule(plan: Plan): Plan {
  const { faultSchedule, ...unscheduled } = plan;
  if (faultSchedule === undefined) return plan;
  if (playOf(plan).kind !== "load") return unscheduled;
  // A fault without any entry would occur at random times, so a late entry stays.
  const entries = faultSchedule.map((entry, i) =>
    whyUnplayable(plan, i) ? { ...entry, optional: true } : entry,
  );
  return { ...plan, faultSchedule: entries.filter(({ fault }) => plan.faults.includes(fault)) };
}

/** Whether the step is an entry of a schedule whose author has aimed it at whichever node leads at that time. */
export function isScheduledAtLeader({ target, value = null }: Step, plan: Plan): boolean {
  const aim = target ?? fields(value).target ?? fields(value).shape ?? plan.target;
  return playOf(plan).kind === "load" && /(^|:)(leaders|isolate-leader)$/.test(String(aim));
}

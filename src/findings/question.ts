/** The question whether a bug is gone, in the same form for a finding, a saved scenario and a stored run. */

import { simulatedBackend } from "../../cluster/simulator/backend.ts";
import { unlessThrown } from "../../core/attempt.ts";
import { settingsOf } from "../../core/plan/hints.ts";
import { merged } from "../../core/plan/layers.ts";
import { lookUp } from "../../core/plan/names.ts";
import { type Plan, type PlanInput, parse } from "../../core/plan.ts";
import type { Project } from "../project/config.ts";
import { isDeterministic, systemOf } from "../registry.ts";
import { assumedFor, type FoundBy, limitsOf } from "./found-by.ts";
import { readPlan, type Terms } from "./recheck.ts";
import type { FindingRecord } from "./records.ts";
import type { StoredPlan } from "./reproducer.ts";
import type { ReviewSession } from "./session.ts";
import { withoutSettings } from "./settings.ts";

export interface Question {
  /** The id of the finding. A scenario or a run has none. */
  readonly id?: string | undefined;
  /** Names the file in which `repro` keeps the scripts that its hunts have found. */
  readonly key: string;
  /** The further scripts of a finding. By default, they are those in that file. */
  readonly further?: readonly StoredPlan[] | undefined;
  /** The violations that the bug showed as. Without any, every violation is the bug. */
  readonly signatures: readonly string[];
  /** The bug's own script, with today's settings. */
  readonly plan: Plan;
  /** The run that first showed the bug, if it was shrunk. */
  readonly original?: Plan | undefined;
  /** The settings and limits that the user gives today. They override those of `foundBy`. */
  readonly given: PlanInput;
  /** Its limits have passed the gate. */
  readonly foundBy: FoundBy;
}

/**
 * The record must have a plan. If `given` `isWhole`, as the cell of a suite is, it replaces the recorded limits.
 * Throws UsageError.
 */
export function questionOf(
  { id, patterns, plans, foundBy: recorded }: FindingRecord,
  terms: Pick<Terms, "given" | "source">,
  isWhole: boolean,
  session: Pick<ReviewSession, "gate" | "project">,
): Question {
  const plan = readPlan(plans[0], terms, session);
  const { limits, ...length } = recorded ?? assumedFor(readPlan(plans.at(-1), terms, session));
  const stated = { ...(isWhole ? {} : limits), system: plan.system };
  return {
    id,
    key: id,
    signatures: patterns.map(({ signature }) => signature),
    plan,
    // Today's definition may rule out a setting that only the longer run has.
    original: plans.length > 1 ? unlessThrown(() => readPlan(plans.at(-1), terms, session)) : undefined,
    given: terms.given,
    foundBy: { ...length, limits: { ...parse(session.gate.schema(terms.source), stated, terms.source) } },
  };
}

/**
 * What all plans of the question's hunt have in common. Its `faults` are those that the user has named, if any.
 *
 * An option that a search has drawn for the bug's script stays too, if the system declares that it is correct with each
 * value. Any other drawn setting may be safe only under the faults that it was drawn with, so it is drawn again.
 */
export function huntedPlanOf({ plan, given, foundBy }: Question, project: Project): PlanInput {
  const { system, workload, client, bug } = plan;
  const declared = systemOf(plan, project).swarm?.options ?? {};
  const changed = settingsOf(withoutSettings(plan, {}, project), system);
  const drawn = Object.entries(changed).filter(([option]) => option in declared);
  const own = drawn.length > 0 ? { [system]: Object.fromEntries(drawn) } : {};
  const stated = merged(merged<PlanInput>(own, limitsOf(foundBy.limits)), limitsOf(given));
  return {
    ...stated,
    system,
    workload,
    ...(client && { client }),
    ...(bug && { bug }),
    ...backendFor(plan, project),
  };
}

/** The simulator makes far more runs, so only a system that it may be unable to run is hunted on the bug's real backend. */
function backendFor(plan: Plan, project: Project): PlanInput {
  const [system, simulator] = [systemOf(plan, project), lookUp("backend", "simulated", project.backends)];
  const canSimulate =
    simulatedBackend.runs(system) || (simulator.runs(system) && simulator.isOptional?.(system) !== true);
  if (isDeterministic(plan) || canSimulate) return { place: "simulated" };
  const settings: unknown = Object(plan)[plan.place];
  return { place: plan.place, ...(settings !== undefined && { [plan.place]: settings }) };
}

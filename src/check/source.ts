/** Describes the checkers of a history as plain data, from which a worker thread creates them again. */

import { type Conventions, specifications } from "../../checkers/catalogue/catalogue.ts";
import type { Checker } from "../../core/checker.ts";
import type { Allowances } from "../../core/history/formats/origin.ts";
import type { Plan } from "../../core/plan.ts";
import { builtins, lookUp } from "../registry.ts";
import { checkersOfPlan } from "../run/assemble.ts";

export type CheckerSource =
  | { readonly plan: Plan; readonly allowances?: Allowances }
  | { readonly model: string; readonly conventions: Conventions }
  /** The checker of a model from a file, which cannot be sent to a thread. */
  | { readonly checker: Checker };

/** Those of the plan's workload, or that of the model. */
export function checkersOf(source: CheckerSource, project = builtins): readonly Checker[] {
  if ("checker" in source) return [source.checker];
  if ("plan" in source) return checkersOfPlan(source.plan, project, source.allowances).workload;
  return [lookUp("model", source.model, specifications).checker(source.conventions)];
}

/** Describes the checkers of a history as plain data, from which a worker thread creates them again. */

import { type Conventions, specifications } from "../../checkers/catalogue/catalogue.ts";
import type { Checker } from "../../core/checker.ts";
import type { Allowances } from "../../core/history/formats/origin.ts";
import { lookUp } from "../../core/plan/names.ts";
import type { Plan } from "../../core/plan.ts";
import type { Sources } from "../project/load.ts";

export type ModelSource =
  | { readonly model: string; readonly conventions: Conventions }
  /** The checker of a model from a file, which cannot be sent to a thread. */
  | { readonly checker: Checker };

/** A plan stands for the checkers of its workload, in the project of these sources. */
export type CheckerSource =
  ModelSource | { readonly plan: Plan; readonly sources: Sources; readonly allowances?: Allowances };

export function checkersOf(source: ModelSource): readonly Checker[] {
  if ("checker" in source) return [source.checker];
  return [lookUp("model", source.model, specifications).checker(source.conventions)];
}

/** What a cell has tested, as data and in words. */

import { z } from "zod";
import { unlessThrown } from "../../../core/attempt.ts";
import type { PlanInput } from "../../../core/plan.ts";
import type { Checked } from "../../../core/scope.ts";
import { counted, listed } from "../../../reports/html/format.ts";
import { guaranteesOf } from "../../../reports/scope/guarantees.ts";
import { settingsOf } from "../../findings/settings.ts";
import { type Registry, systemOf } from "../../registry.ts";
import { idleSettings, layerOfSet } from "../../run/idle-settings.ts";
import { resolve } from "../../run/resolve.ts";
import { digestOfSettings, isMeasured, kindOf } from "./readings.ts";
import { scopeOfCell } from "./scope.ts";
import type { Cell } from "./suite.ts";
import type { Trial } from "./trial.ts";

export const Tested = z
  .object({
    kind: z.enum(["plan", "hunt", "explore", "scenario"]),
    system: z.string(),
    place: z.string(),
    /** Missing if the cell's runs may differ in them. */
    workload: z.string().optional(),
    /** The kind of client that the workload uses, if that is known. */
    client: z.string().optional(),
    nodes: z.number().optional(),
    target: z.string().optional(),
    /** The clients' timeout in seconds, if that is known. */
    timeout: z.number().optional(),
    /** The options that the suite sets, each as "path=value". */
    settings: z.array(z.string()).readonly(),
    /** The digest of the settings as the suite has them. */
    digest: z.string(),
    /** The faults that took effect, and the checkers that checked something, in the runs that have a verdict. */
    faults: z.array(z.string()).readonly(),
    checkers: z.array(z.string()).readonly(),
    /** What those checkers stand for, in words. */
    guarantees: z.array(z.string()).readonly(),
  })
  .readonly();
export type Tested = z.infer<typeof Tested>;

/** `written` is the cell's plan before the system's defaults were added. */
export function testedBy(
  cell: Cell,
  written: PlanInput,
  trials: readonly Trial[],
  project: Registry,
): Tested {
  const { plan } = cell;
  const [system, place] = [systemOf(plan, project).name, plan.place ?? "simulated"];
  const whole = (isMeasured(cell) && unlessThrown(() => resolve(plan, project))) || plan;
  const { checked } = scopeOfCell(trials);
  const namesOf = (wanted: Checked["kind"]): string[] =>
    checked.flatMap(({ kind, what }) => (kind === wanted ? what : []));
  return {
    kind: kindOf(cell),
    system,
    place,
    workload: whole.workload,
    client: whole.client,
    nodes: whole.services === undefined ? whole.nodes : undefined,
    target: effectiveTarget(cell, written, project),
    timeout: whole.timeout,
    settings: settingsOf({ ...written, place }),
    digest: digestOfSettings(written, system, place),
    faults: namesOf("fault"),
    checkers: namesOf("checker"),
    guarantees: guaranteesOf({ checked }),
  };
}

/** The target that the suite names, unless faults of the cell ignore it. */
function effectiveTarget(
  { plan, hunt, explore }: Cell,
  { target }: PlanInput,
  project: Registry,
): string | undefined {
  if (typeof target !== "string") return undefined;
  const stated = { plan, layers: [layerOfSet({ target })], isSearched: hunt ?? explore };
  return idleSettings([stated], project).length === 0 ? target : undefined;
}

/** "workload register on raftkv (3 nodes, simulated), under partition and kill" */
export function testedInWords(tested: Tested): string {
  const { kind, system, place, workload, nodes, target, faults } = tested;
  const load = workload === undefined ? "" : ` with workload ${workload}`;
  const subject = {
    plan: workload === undefined ? "a test of" : `workload ${workload} on`,
    hunt: `a random search${load} on`,
    explore: `a search of all small cases${load} on`,
    scenario: `a saved scenario${load} on`,
  }[kind];
  const where = [nodes === undefined ? [] : counted(nodes, "node"), place].flat().join(", ");
  const under = faults.length === 0 ? "" : `, under ${listed(faults)}${target ? ` (${target})` : ""}`;
  return `${subject} ${system} (${where})${under}`;
}

/** The scenarios of a suite's matrix. Their files are read once, so a stored suite has all that it runs. */
import { dirname, isAbsolute, join, relative } from "node:path";
import { slashed } from "../../../cluster/files.ts";
import { merged } from "../../../core/plan/layers.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { isOfSystem } from "../../findings/settings.ts";
import { layersOf, parseScenario, type Scenario, withLimits } from "../../scenarios/scenario.ts";
import { type Complete, planOf, type Settings } from "../../settings/spellings.ts";
import { readScenarioFile, scenarioFiles } from "../../store/scenario-files.ts";
import type { Matrix } from "./suite.ts";

/** The fields of a plan that say where it runs. */
const OF_BACKEND: readonly string[] = ["place", "ssh", "docker"];

/** The matrix with the scenarios that its paths name. They are relative to the suite's `file`. Throws UsageError. */
export function withScenariosRead(matrix: Matrix, file = "."): Matrix {
  const { scenarios } = matrix;
  if (typeof scenarios !== "string" && !Array.isArray(scenarios)) return matrix;
  const home = dirname(file);
  const entries = [scenarios]
    .flat()
    .flatMap((path) => scenarioFiles(isAbsolute(path) ? path : slashed(join(home, path))))
    .map((path) => [slashed(relative(home, path)), readScenarioFile(path)]);
  return { ...matrix, scenarios: Object.fromEntries(entries) };
}

/** Throws UsageError that begins with `source`. */
export function scenariosOf({ scenarios = {} }: Matrix, source: string): readonly Scenario[] {
  if (typeof scenarios === "string" || Array.isArray(scenarios))
    throw new UsageError(`${source}: scenarios: a stored suite holds its scenarios, and names no files`);
  if (Object.keys(scenarios).length === 0)
    throw new UsageError(`${source}: scenarios: name a file or a folder`);
  return Object.entries(scenarios).map(([name, file]) => parseScenario(file, name));
}

/**
 * The right form, on the system and the backend of the suite's `base` unless it has its own. The rest of `base`, such as
 * its workload and faults, would make it another scenario.
 */
export function scenarioSettings(
  scenario: Scenario,
  base: Settings,
  source: string,
  complete: Complete,
): Settings {
  const shared = planOf([base], source, complete);
  const own = planOf(layersOf(scenario, "right"), source, complete);
  const isSame = own.system === undefined || own.system === (shared.system ?? "raftkv");
  const isInherited = ([field]: [string, unknown]): boolean =>
    OF_BACKEND.includes(field) || (isSame && isOfSystem(field));
  const plan = merged(Object.fromEntries(Object.entries(shared).filter(isInherited)), own);
  return withLimits(scenario, plan, complete);
}

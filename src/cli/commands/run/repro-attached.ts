/** Fits a scenario to an attached cluster, whose servers Faultline cannot change. */
import type { Settings } from "../../../../core/plan/layers.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { ATTACHED } from "../../../attached/backend.ts";
import { attachedIn } from "../../../project/attached.ts";
import { systemOf } from "../../../registry.ts";
import { requireRunnable } from "../../../run/resolve.ts";
import { configuresServers } from "../../../run/unapplied.ts";
import { parseBuiltin, scenarios } from "../../../scenarios/builtin/index.ts";
import { formsOf, planOf, type Scenario, varied } from "../../../scenarios/scenario.ts";
import { byPath } from "../../../settings/spellings.ts";
import { printable } from "../../output/terminal.ts";
import { project } from "../../project.ts";

type Value = Scenario["right"]["settings"][string];

/** If the two forms differ in their servers, the scenario runs once on the servers as they are, and has to pass. */
export function forAttachedCluster(
  given: Scenario,
  chosen: string | undefined,
  warnings: string[],
): Scenario {
  const { name, broken, right, settings, isDemonstration } = given;
  const system = systemOf({ system: settings.system as string | undefined }, project());
  const running = chosen === undefined ? system : systemOf({ system: chosen }, project());
  const part = (layer: Settings, isOfServers: boolean): [string, Value][] =>
    Object.entries(byPath([layer]) as Record<string, Value>).filter(
      ([path]) => configuresServers(path, system) === isOfServers,
    );
  const warn = (text: string): void => void warnings.push(printable(`${name}: ${text}`));
  // The settings of a file get their warnings with all others that have no effect.
  const assumed = isDemonstration
    ? part(settings, true).map(([path, value]) => `${path}=${JSON.stringify(value)}`)
    : [];
  if (assumed.length > 0)
    warn(`the scenario is made for servers with ${assumed.join(", ")}; configure yours alike`);
  const { nodes, ...unsized } = settings;
  const size = attachedIn(project()).clusterOf(running, []).targets.length;
  const isResized = isDemonstration && nodes !== undefined && nodes !== size;
  if (isResized)
    warn(`the scenario is made for ${nodes} nodes, and may not show its bug on the ${size} of this cluster`);
  const scenario = isResized ? { ...given, settings: unsized } : given;
  if (broken === undefined || [broken, right].every((form) => part(form.settings, true).length === 0))
    return scenario;
  warn("Faultline cannot put the bug into the servers of an attached cluster, so it tests them as they run");
  // The options of the fix stay in the plan, so that the scope of the run names them.
  const { bug: _, ...kept } = byPath([right.settings]) as Record<string, Value>;
  return { ...scenario, broken: undefined, isUnplanted: true, right: { settings: kept } };
}

/** The remedy of an error that asks for other settings, which the user of a built-in scenario has not chosen. */
const OTHER_SETTINGS = /; (?:choose among|leave) [^;]*$/;

/** The error for a built-in scenario whose own settings the attached cluster refuses, if it refuses them. */
export function refusalOfBuiltin(scenario: Scenario, chosen: string | undefined): UsageError | undefined {
  const whyNot = (each: Scenario): string | undefined =>
    whyRefused(forAttachedCluster(each, chosen, []), chosen);
  if (whyRefused(scenario, chosen) === undefined) return undefined;
  const why = whyNot(scenario)?.replace(OTHER_SETTINGS, "");
  if (why === undefined)
    return new UsageError(
      "--only broken: Faultline cannot put the bug into the servers of an attached cluster; leave the flag out",
    );
  const others = scenarios
    .map(parseBuiltin)
    .filter(({ settings }) => settings.system === scenario.settings.system)
    .filter((other) => whyNot(other) === undefined)
    .map(({ name }) => name);
  const remedy =
    others.length > 0
      ? `These scenarios can run on it: ${others.join(", ")}`
      : "Without the flags of the cluster, Faultline starts nodes of its own for the scenario";
  return new UsageError(`scenario ${scenario.name} cannot run on this attached cluster (${why}). ${remedy}`);
}

function whyRefused(scenario: Scenario, system: string | undefined): string | undefined {
  try {
    for (const form of formsOf(scenario))
      requireRunnable(varied(planOf(scenario, form, project()), { system, place: ATTACHED }), project());
    return undefined;
  } catch (error) {
    if (error instanceof UsageError) return error.message;
    throw error;
  }
}

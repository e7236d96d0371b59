/** Fits a scenario to an attached cluster, whose servers Faultline cannot change. */
import type { Settings } from "../../../../core/plan/layers.ts";
import { attachedIn } from "../../../attached/project.ts";
import { configuresServers } from "../../../attached/server-settings.ts";
import { systemOf } from "../../../registry.ts";
import type { Scenario } from "../../../scenarios/scenario.ts";
import { byPath } from "../../../settings/spellings.ts";
import { printable } from "../../output/terminal.ts";
import { context, project } from "../../project.ts";

type Value = Scenario["right"]["settings"][string];

/** If the two forms differ in their servers, the scenario runs once on the servers as they are, and has to pass. */
export function forAttachedCluster(given: Scenario, chosen: string | undefined): Scenario {
  const { name, broken, right, settings, isDemonstration } = given;
  const system = systemOf({ system: settings.system as string | undefined }, project());
  const running = chosen === undefined ? system : systemOf({ system: chosen }, project());
  const part = (layer: Settings, isOfServers: boolean): [string, Value][] =>
    Object.entries(byPath([layer]) as Record<string, Value>).filter(
      ([path]) => configuresServers(path, system) === isOfServers,
    );
  const warn = (text: string): void => context().warn(printable(`${name}: ${text}`));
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
  return {
    ...scenario,
    broken: undefined,
    right: { settings: Object.fromEntries(part(right.settings, false)) },
  };
}

/** Fits a scenario to an attached cluster, whose servers Faultline cannot change. */
import type { Settings } from "../../../../core/plan/layers.ts";
import { configuresServers } from "../../../attached/server-settings.ts";
import { systemOf } from "../../../registry.ts";
import type { Scenario } from "../../../scenarios/scenario.ts";
import { byPath } from "../../../settings/spellings.ts";
import { printable } from "../../output/terminal.ts";
import { context, project } from "../../project.ts";

type Value = Scenario["right"]["settings"][string];

/** If the two forms differ in their servers, the scenario runs once on the servers as they are, and has to pass. */
export function forAttachedCluster(scenario: Scenario): Scenario {
  const { name, broken, right, settings, isDemonstration } = scenario;
  const system = systemOf({ system: settings.system as string | undefined }, project());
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
  if (broken === undefined || [broken, right].every((form) => part(form.settings, true).length === 0))
    return scenario;
  warn("Faultline cannot put the bug into the servers of an attached cluster, so it tests them as they run");
  return {
    ...scenario,
    broken: undefined,
    right: { settings: Object.fromEntries(part(right.settings, false)) },
  };
}

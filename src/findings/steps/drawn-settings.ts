/** The conditions and options of a finding's runs, which a search has mostly drawn: packet loss, latency, a timeout. */
import { counted, listed } from "../../../reports/html/format.ts";
import type { Registry } from "../../registry.ts";
import { changedSettings } from "../../run/report/changed-settings.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import type { StoredFinding } from "../sightings.ts";

/** In the order in which they are named. The system's options come between the two lists. */
const CONDITIONS = ["network", "disk", "processor", "simulatedClock"];
const OPTIONS = ["services", "workloadOptions", "retry"];
const MOST_NAMED = 3;
const LONGEST_VALUE = 24;

/**
 * Which settings the `shown` run has, and which ones of the `original` run it lacks. `said` is what the finding says
 * already. Returns "" if there is nothing to add.
 */
export function drawnSettings(
  shown: StoredFinding,
  original: StoredFinding | undefined,
  said: string,
  registry: Registry,
): string {
  const settingsOf = ({ directory }: StoredFinding): Map<string, string> => {
    const plan = RunDirectory.open(directory).plan();
    const all = changedSettings(plan, registry);
    const ordered = [...CONDITIONS, plan.system, ...OPTIONS].flatMap((group) =>
      all.filter(({ path }) => path.startsWith(`${group}.`)),
    );
    return new Map(ordered.map(({ path, value }) => [path, textOf(path, value)]));
  };
  const own = settingsOf(shown);
  const kept = [...own].flatMap(([path, text]) => (said.includes(`${path}=`) ? [] : text));
  const dropped = [...(original ? settingsOf(original) : [])].filter(([path]) => !own.has(path));
  return [
    kept.length > 0 && `its run has ${inWords(kept)}`,
    dropped.length > 0 &&
      `the shrunk run has the default in place of ${inWords(dropped.map(([, text]) => text))}`,
  ]
    .filter(Boolean)
    .join("; ");
}

/** A long value is left out whole, since a part of a secret would not be masked. */
function textOf(path: string, value: unknown): string {
  const text = typeof value === "string" ? value : JSON.stringify(value);
  return text.length > LONGEST_VALUE ? path : `${path}=${text}`;
}

function inWords(settings: readonly string[]): string {
  const rest = settings.length - MOST_NAMED;
  return listed([...settings.slice(0, MOST_NAMED), ...(rest > 0 ? [counted(rest, "more setting")] : [])]);
}

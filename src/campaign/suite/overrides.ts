/** The flags that change the plans of a suite, as a night records them. */
import { split } from "shlex";
import type { SystemOfServices } from "../../../cluster/services/definition.ts";
import { quote } from "../../run/repeat-line.ts";
import { byPath, groupOf, type Settings } from "../../settings/spellings.ts";
import { parseSettings } from "../../settings/text.ts";

/** What changes the plans of a suite from outside its file. Seeds and budgets only say how many of them run. */
interface Overriding {
  readonly config?: string | undefined;
  readonly system?: string | undefined;
  readonly place?: string | undefined;
  readonly settings?: Settings | undefined;
}

/** The overrides as flags, in an order and a spelling that do not depend on how they were typed. */
export function overrideFlags({ config, system, place, settings = {} }: Overriding): readonly string[] {
  const named = Object.entries({ config, system, place }).flatMap(([flag, value]) =>
    value === undefined ? [] : `--${flag} ${quote(value)}`,
  );
  const spelled = (value: unknown): string =>
    typeof value === "string" && /^[a-z][\w.,-]*$/i.test(value) ? value : JSON.stringify(value);
  const set = Object.keys(settings)
    .sort()
    .map((path) => `--set ${quote(`${path}=${spelled(settings[path])}`)}`);
  return [...named, ...set];
}

/** What the recorded `flags` set in a plan of this system, by whole paths. Throws if they are damaged. */
export function settingsSetBy(flags: readonly string[] | undefined, system: SystemOfServices): Settings {
  const assignments = (flags ?? []).flatMap((flag) =>
    flag.startsWith("--set ") ? split(flag).slice(1) : [],
  );
  return byPath(
    assignments.map((text) => {
      const [path = "", ...value] = text.split("=");
      const group = groupOf(path, system);
      return { [group === undefined ? path : `${group}.${path}`]: parseSettings(value.join("="), "--set") };
    }),
  );
}

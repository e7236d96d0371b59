/** The flags that change the plans of a suite, as a night records them. */
import { quote } from "../../run/repeat-line.ts";
import type { Settings } from "../../settings/spellings.ts";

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

/** What a study says of the settings whose mechanisms did not run. */
import { groupBy } from "../../../core/history/group.ts";
import { listed } from "../../../reports/html/format.ts";
import { MECHANISMS } from "./mechanisms.ts";
import type { Rated } from "./rated.ts";
import { few, figure } from "./words.ts";

export interface Untested {
  readonly settings: readonly string[];
  /** A clause such as "no snapshot was taken". */
  readonly absence: string;
  /** An imperative sentence without its full stop. */
  readonly remedy: string;
  /** The configurations in which the mechanism did not run; empty if it ran in none. */
  readonly only: readonly string[];
}

/** By mechanism, the varied settings that no run has tested, or that some configurations were too short to reach. `proven` settings have had an effect. */
export function untestedIn(rated: readonly Rated[], proven: readonly string[] = []): Untested[] {
  const all = rated.flatMap(({ setting: name, mechanisms = [] }) =>
    mechanisms.flatMap((each) => (proven.includes(each.setting) ? [] : { ...each, name })),
  );
  return [...groupBy(all, ({ mechanism }) => mechanism)].flatMap(([mechanism, own]) => {
    const { absence, remedy, isPeriodic } = MECHANISMS[mechanism];
    const reached = new Set(own.flatMap(({ name, hasRun }) => (hasRun ? name : [])));
    const missed = [...new Set(own.map(({ name }) => name))].filter((name) => !reached.has(name));
    if (missed.length === 0 || (reached.size > 0 && !isPeriodic)) return [];
    const settings = [...new Set(own.map(({ setting }) => setting))];
    return { settings, absence, remedy, only: reached.size > 0 ? missed : [] };
  });
}

/** The mechanisms whose absence explains that these settings had no effect; empty unless it explains that for all of them. */
export function untestedAmong(paths: readonly string[], rated: readonly Rated[]): Untested[] {
  const all = untestedIn(rated).filter(
    ({ only, settings }) => only.length === 0 && settings.some((each) => paths.includes(each)),
  );
  return paths.every((path) => all.some(({ settings }) => settings.includes(path))) ? all : [];
}

/** The warnings that go with an answer. */
export function untestedSentences(untested: readonly Untested[]): string[] {
  return untested.map(({ settings, absence, remedy, only }) =>
    only.length > 0
      ? `With ${listed(few(only, ""))}, ${absence}, so ${only.length === 1 ? "its" : "their"} figures lack that cost. ${remedy}.`
      : `The runs have not tested ${listed(settings)}, because ${absence}. ${remedy}.`,
  );
}

/** The words before the command for real nodes. Those give no answer either while a value is out of a run's reach. */
export function stepToRealNodes(rated: readonly Rated[]): string {
  const missed = [...new Set(untestedIn(rated).flatMap(({ only }) => only))];
  if (missed.length === 0) return "To run the study on real nodes: ";
  const load = rated[0]?.load;
  const size = load ? ` of about ${figure(load.requests)} requests` : "";
  return `To get an answer, replace ${listed(few(missed, ""))} with a value that a run${size} reaches, and run the study on real nodes: `;
}

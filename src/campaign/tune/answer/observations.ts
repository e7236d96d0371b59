/** The sentences that say what stands behind the figures of an answer. */
import { capital, counted, listed } from "../../../../reports/html/format.ts";
import { missedInWords } from "../../../decide/rare.ts";
import { isSound } from "../baseline.ts";
import { mentionOf } from "../labels.ts";
import { decisive } from "../order.ts";
import type { Rated } from "../rated.ts";
import { hasLost } from "../standing.ts";
import type { Study } from "../study.ts";
import { few, inUnit, subjectOf } from "../words.ts";

/** The systems that the configurations ran, with their versions where those are known. */
export function systemsOf(rated: readonly Rated[]): string {
  const names = rated.map(({ server, plan }) =>
    `${server?.system ?? plan.system ?? ""} ${server?.version ?? ""}`.trim(),
  );
  // A configuration of which no run has finished has only the name of its system.
  const exact = names.filter((name) => name !== "" && !names.some((other) => other.startsWith(`${name} `)));
  return listed([...new Set(exact)]);
}

/** The server's own settings in which this configuration differs from another one. */
export function ownSettings({ server }: Rated, rated: readonly Rated[]): string {
  const differs = (setting: string): boolean =>
    rated.some((other) => other.server?.settings.includes(setting) === false);
  return listed(server?.settings.filter(differs) ?? []);
}

/** How to set up the server for the `choice`. Without a choice, the sentence translates a name in the headline, if that has any. */
export function inServerTerms(
  study: Study,
  rated: readonly Rated[],
  choice: Rated | undefined,
  headline: string,
): string[] {
  const words = (text: string): string => ` ${text.replace(/[,:;] /g, " ")} `;
  const named = rated.filter((each) => words(headline).includes(words(mentionOf(study, each))));
  const translated = (named.length > 0 ? named : rated).filter((each) => ownSettings(each, rated) !== "");
  const own = choice ?? translated.find((each) => !hasLost(each)) ?? translated[0];
  const settings = own && ownSettings(own, rated);
  if (own === undefined || !settings) return [];
  const system = own.server?.system;
  if (choice) return [`Run ${system} with ${settings}.`];
  const name = mentionOf(study, own);
  const meaning = settings.replace(/ \((\S+)\)/g, (whole, setting) =>
    words(name).includes(words(setting)) ? "" : whole,
  );
  return [`For ${system}, ${name} means ${meaning}.`];
}

/** A figure describes none of the runs if those fall into two groups. Only metrics that decide the answer count. */
export function groupsIn(study: Study, rated: readonly Rated[]): readonly string[] {
  const metrics = decisive(study).length > 0 ? decisive(study) : study.metrics;
  const sentences = rated.filter(isSound).flatMap((each) => {
    const metric = metrics.find((name) => each.groups?.[name]);
    if (metric === undefined) return [];
    const groups = (each.groups?.[metric] ?? []).map(
      ({ mean, runs }) => `about ${inUnit(metric, mean)} in ${counted(runs, "run")}`,
    );
    const where = study.networks.length > 1 ? ` (${each.network})` : "";
    return `With ${mentionOf(study, each)}${where}, the runs fall into two groups: the ${subjectOf(metric)} is ${listed(groups)}.`;
  });
  return few(sentences, " configurations have two groups of runs.");
}

/** How rare an event has to be for the runs of a configuration that has not lost to have missed it. */
export function missedEvents(rated: readonly Rated[]): string[] {
  const runs = rated.flatMap((each) => (isSound(each) && !hasLost(each) ? each.readings.length : []));
  return runs.length === 0 ? [] : [`${capital(missedInWords(Math.min(...runs)))}.`];
}

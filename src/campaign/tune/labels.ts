/** The short names of configurations, which show only what differs between them. */
import { settingAt } from "../../../core/plan/layers.ts";
import { combinations } from "../../../core/plan.ts";
import { counted } from "../../../reports/html/format.ts";
import { isInSchedule, scheduledField } from "../../settings/scheduled-faults.ts";
import type { Study } from "./study.ts";

type Named = { readonly setting: string };

/** The paths of the settings that take several values. */
export function axesOf({ vary }: Study): string[] {
  return Object.keys(vary).filter((path) => (vary[path]?.length ?? 0) > 1);
}

/**
 * "electionTicks" for raftkv.electionTicks, and "pause.duration" for the duration of a scheduled pause, unless another
 * varied setting would get that name too.
 */
export function shortPath({ vary, base }: Study, path: string): string {
  const short = (whole: string): string => {
    const scheduled = scheduledField(whole);
    if (scheduled === undefined)
      return isInSchedule(whole) ? whole : whole.replace(/^(?!regions\.)[^.]+\./, "");
    const fault = settingAt(base, scheduled.nameAt);
    return typeof fault === "string" && whole !== scheduled.nameAt
      ? `${fault}.${scheduled.field}`
      : scheduled.field;
  };
  return Object.keys(vary).some((other) => other !== path && short(other) === short(path))
    ? path
    : short(path);
}

/** The varied settings of a combination, with their values. It is empty for a configuration that the user has named. */
export function coordinatesOf(study: Study, { setting }: Named): (readonly [name: string, value: string])[] {
  const all = Object.keys(study.vary).map((path) => {
    const [{ name = "" } = {}] = combinations({ [path]: [study.settings[setting]?.[path] ?? null] });
    return { path, name };
  });
  if (all.map(({ name }) => name).join(" ") !== setting) return [];
  const axes = axesOf(study);
  return all
    .filter(({ path }) => axes.length === 0 || axes.includes(path))
    .map(({ path, name }) => [shortPath(study, path), name.slice(path.length + 1)]);
}

/** "electionTicks=10". `after` is a configuration that the sentence has named already, whose words are not repeated. */
export function nameOf(study: Study, own: Named, after?: Named): string {
  const [mine, known] = [coordinatesOf(study, own), after ? coordinatesOf(study, after) : []];
  if (mine[0] && known.length === 1) return mine[0][1];
  const differing = mine.filter(([, value], i) => value !== known[i]?.[1]);
  return differing.map((pair) => pair.join("=")).join(" ") || own.setting;
}

/** The name within a sentence, where a name that the user has given needs quotes if it has several words. */
export function mentionOf(study: Study, own: Named, after?: Named): string {
  const name = nameOf(study, own, after);
  return /\s/.test(name) && coordinatesOf(study, own).length === 0 ? `"${name}"` : name;
}

/** "nodes=5 or 7". Of more names than a headline has room for, the others are counted. */
export function namesOf(study: Study, all: readonly Named[], word: "or" | "and"): string {
  const after = axesOf(study).length === 1 ? all[0] : undefined;
  const names = all.map((each, i) => mentionOf(study, each, i > 0 ? after : undefined));
  if (names.length < 2) return names.join();
  if (names.join().length > 60) return `${names[0]} ${word} ${counted(names.length - 1, "other")}`;
  return `${names.slice(0, -1).join(", ")} ${word} ${names.at(-1)}`;
}

/** Its name among the configurations of all networks. */
export function fullNameOf(study: Study, own: Named & { readonly network: string }): string {
  return `${nameOf(study, own)}${study.networks.length > 1 ? ` (${own.network})` : ""}`;
}

/** Shortens the names of combinations in a sentence that was stored with the result. */
export function withShortNames(study: Study, sentence: string): string {
  return Object.keys(study.vary).reduce(
    (text, path) => text.replaceAll(`${path}=`, () => `${shortPath(study, path)}=`),
    sentence,
  );
}

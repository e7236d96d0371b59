/**
 * Whether the settings that a study varies had any effect. The simulator is deterministic, so a setting that no run ever
 * exercises gives the very same run for the same seed. Real runs always differ, so only the mechanism that a setting
 * declares can show there that the setting was never exercised.
 */
import { createHash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import type { Json } from "../../../core/history/op.ts";
import type { PlanInput } from "../../../core/plan.ts";
import type { Run } from "../../../core/runner/run.ts";
import { listed } from "../../../reports/html/format.ts";
import { isInSchedule } from "../../settings/scheduled-faults.ts";
import { byPath } from "../../settings/spellings.ts";
import { type Exercise, MECHANISMS, mergeExercises } from "./mechanisms.ts";
import { differencesIn } from "./questions.ts";
import type { Reading } from "./reading.ts";
import type { Study } from "./study.ts";

export interface Runs {
  readonly network: string;
  readonly setting: string;
  readonly plan: PlanInput;
  readonly readings: readonly Reading[];
}

const FINGERPRINT_LENGTH = 16;

/**
 * It covers what the clients saw, to the nanosecond, and the events and coverage points of the nodes. The hash of the trace
 * would not do, since a program that only logs its settings changes that.
 */
export function fingerprintOf({ history, trace, result }: Run): string {
  const hash = createHash("sha256");
  // A long value is a whole collection, which follows from the operations before it.
  for (const { time, process, type, f, value } of history.events)
    hash.update(
      JSON.stringify([
        time,
        process,
        type,
        f,
        Array.isArray(value) && value.length > 16 ? value.length : value,
      ]),
    );
  for (const { time, node, kind } of trace) hash.update(`${time} ${node} ${kind}`);
  return hash
    .update(JSON.stringify([result.validity, result.reached]))
    .digest("hex")
    .slice(0, FINGERPRINT_LENGTH);
}

export function joinFingerprints(all: readonly string[]): string {
  return createHash("sha256").update(all.join()).digest("hex").slice(0, FINGERPRINT_LENGTH);
}

/** With how many seeds two configurations had the same run. */
export function seedsAlike(a: Runs, b: Runs): number {
  return a.readings.filter(
    ({ fingerprint }, i) => fingerprint !== undefined && fingerprint === b.readings[i]?.fingerprint,
  ).length;
}

/** The values that a configuration or the study's base gives, by their whole paths. */
export function valuesOf({ base, settings }: Study, setting: string): ReadonlyMap<string, Json> {
  const own = Object.entries(settings[setting] ?? {});
  // A varied field of a scheduled fault stays a setting of its own, and does not become part of the whole list.
  const whole = byPath([base, Object.fromEntries(own.filter(([path]) => !isInSchedule(path)))]);
  return new Map([...Object.entries(whole as Study["base"]), ...own.filter(([path]) => isInSchedule(path))]);
}

/** The paths of the settings that do not have one value in all of these configurations. */
export function differingPaths(study: Study, settings = Object.keys(study.settings)): readonly string[] {
  const all = settings.map((setting) => valuesOf(study, setting));
  const paths = new Set(all.flatMap((values) => [...values.keys()]));
  return [...paths].filter((path) => new Set(all.map((values) => JSON.stringify(values.get(path)))).size > 1);
}

/** Whether the mechanisms of the varied settings ran in these runs. If the study only counts a mechanism, it is left out. */
export function exercisesOf(study: Study, readings: readonly Reading[]): Exercise[] {
  const varied = differingPaths(study);
  return mergeExercises(readings.flatMap(({ mechanisms = [] }) => mechanisms)).filter(
    (each) => varied.includes(each.setting) && !isCounted(study, each),
  );
}

/** "How short may the election timeout be?" is answered by runs without any election. */
function isCounted({ goal, limits, metrics }: Study, { mechanism }: Exercise): boolean {
  const asked = goal === undefined ? [...Object.keys(limits), ...metrics] : [goal];
  return asked.some((metric) => MECHANISMS[mechanism].countedBy?.includes(metric));
}

/** Whether these runs show that the setting's mechanism ran. */
export function isExercised(setting: string, readings: readonly Reading[]): boolean {
  const own = readings.flatMap(({ mechanisms = [] }) =>
    mechanisms.filter((each) => each.setting === setting),
  );
  return (
    own.length > 0 && mergeExercises(own).every(({ mechanism, hasRun }) => hasRun && mechanism !== "unknown")
  );
}

/**
 * The varied settings that had no effect on any run; undefined if the study is not vacuous. The list is empty if all
 * configurations have the same settings.
 *
 * A setting is suspected if two configurations that differ in it ran alike. It is cleared if two others ran differently,
 * and no setting that is known to have an effect explains that. Two configurations also count as alike if they differ only
 * in settings whose mechanisms never ran, unless their figures differ by more than noise or random draws explain.
 */
function ineffectiveSettings(study: Study, all: readonly Runs[]): readonly string[] | undefined {
  const pairs = pairsIn(study, all);
  const alike = pairs.filter(({ isAlike }) => isAlike);
  const suspects = new Set(alike.flatMap(({ paths }) => paths));
  const different = pairs.filter(({ isAlike }) => !isAlike).sort((a, b) => a.paths.length - b.paths.length);
  for (const { paths } of different)
    if (paths.every((path) => suspects.has(path))) for (const path of paths) suspects.delete(path);
  return suspects.size > 0 || (alike.length > 0 && different.length === 0) ? [...suspects] : undefined;
}

/** A configuration whose setting had no effect gets the reason as `idle`. If too few others remain, the study is `vacuous`. */
export function withEffects<Each extends Runs>(
  study: Study,
  all: readonly Each[],
): {
  readonly measured: readonly (Each & { readonly idle?: string })[];
  readonly vacuous?: readonly string[];
} {
  const ineffective = ineffectiveSettings(study, all);
  if (ineffective === undefined) return { measured: all };
  const names = idleConfigurations(study, all, ineffective);
  if (names.length === 0) return { measured: all, vacuous: ineffective };
  const idle = `${listed(ineffective)} had no effect on any run`;
  return { measured: all.map((each) => (names.includes(each.setting) ? { ...each, idle } : each)) };
}

/**
 * The configurations that change one of the `ineffective` settings. The list is empty unless the other configurations
 * still make a study that is not vacuous.
 */
function idleConfigurations(
  study: Study,
  all: readonly Runs[],
  ineffective: readonly string[],
): readonly string[] {
  const base = valuesOf({ ...study, settings: {} }, "");
  const names = Object.keys(study.settings);
  const idle = names.filter((name) =>
    ineffective.some((path) => !isDeepStrictEqual(valuesOf(study, name).get(path), base.get(path))),
  );
  const others = all.filter(({ setting }) => !idle.includes(setting));
  return names.length - idle.length > 1 && ineffectiveSettings(study, others) === undefined ? idle : [];
}

/** The settings that made a difference, although no run showed the events of their mechanisms. */
export function provenSettings(study: Study, all: readonly Runs[]): readonly string[] {
  return pairsIn(study, all).flatMap(({ paths, isProof }) => (isProof ? paths : []));
}

interface Pair {
  /** The settings in which two configurations differ. */
  readonly paths: readonly string[];
  readonly isAlike: boolean;
  /** Set if the mechanisms of these settings seem not to have run, and the figures differ all the same. */
  readonly isProof: boolean;
}

function pairsIn(study: Study, all: readonly Runs[]): Pair[] {
  const readings = all.flatMap((each) => each.readings);
  const exercises = exercisesOf(study, readings);
  const isIdle = (path: string): boolean => {
    const own = exercises.filter(({ setting }) => setting === path);
    return own.length > 0 && own.every(({ hasRun }) => !hasRun);
  };
  const counted = readings[0]?.mechanisms
    ?.filter((each) => isCounted(study, each))
    .map(({ setting }) => setting);
  return all.flatMap((a, i) =>
    all
      .slice(i + 1)
      .filter(({ network }) => network === a.network)
      .map((b) => {
        const paths = differingPaths(study, [a.setting, b.setting]);
        const isSame = seedsAlike(a, b) === Math.min(a.readings.length, b.readings.length);
        const isAnswer = paths.some((path) => counted?.includes(path));
        const seemsIdle = paths.length > 0 && paths.every(isIdle);
        const isProof =
          seemsIdle && !isSame && Object.keys(differencesIn(study, study.metrics, a, b)).length > 0;
        return { paths, isAlike: (isSame && !isAnswer) || (seemsIdle && !isProof), isProof };
      }),
  );
}

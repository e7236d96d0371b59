/** Paths such as `faultSchedule.0.value.latencyMs`, which change one field of a scheduled fault. */
import { isObject } from "../../core/history/json.ts";
import { flattened, type Settings } from "../../core/plan/layers.ts";
import { UsageError } from "../../core/usage-error.ts";

const FIELD = "faultSchedule";

export function isInSchedule(path: string): boolean {
  return path.startsWith(`${FIELD}.`);
}

/** For a path such as `faultSchedule.0.value.latencyMs`: the path of the fault's name, and the field, here `latencyMs`. */
export function scheduledField(
  path: string,
): { readonly nameAt: string; readonly field: string } | undefined {
  const [, entry, field] = /^faultSchedule\.(\d+)\.(?:value\.)?(.+)/s.exec(path) ?? [];
  return field === undefined ? undefined : { nameAt: `${FIELD}.${entry}.fault`, field };
}

/** Like `flattened`, but each field of a scheduled fault has a path of its own. */
export function withScheduleByPath(settings: Settings): Settings {
  const faults = settings[FIELD];
  const isSchedule = Array.isArray(faults) && faults.every(isObject);
  return isSchedule ? flattened({ ...settings, [FIELD]: { ...faults } }) : settings;
}

/** A layer as two layers, so that its paths into the schedule also change a schedule of the same layer. */
export function withScheduleLast(layer: Settings): Settings[] {
  const entries = Object.entries(layer);
  const paths = entries.filter(([path]) => isInSchedule(path));
  if (paths.length === 0) return [layer];
  return [entries.filter(([path]) => !isInSchedule(path)), paths].map((each) => Object.fromEntries(each));
}

/** Whether these merged settings have paths into a schedule in place of a schedule. */
export function changesSchedule(settings: Settings): boolean {
  return isObject(settings[FIELD]);
}

/** `above`, in which changes to the schedule of `below` have become the changed schedule. Throws UsageError. */
export function withChangedSchedule(below: Settings, above: Settings, source: string): Settings {
  if (!Array.isArray(below[FIELD]) || !isObject(above[FIELD])) return above;
  return { ...above, [FIELD]: changed(below[FIELD], above[FIELD], `${source}: ${FIELD}`) };
}

function changed(value: unknown, change: unknown, path: string): unknown {
  if (!isObject(change)) return change;
  if (Array.isArray(value)) {
    const wrong = Object.keys(change).find(
      (key) => !/^(0|[1-9]\d*)$/.test(key) || Number(key) >= value.length,
    );
    if (wrong !== undefined)
      throw new UsageError(`${path}.${wrong}: there is no such entry; ${entriesOf(value)}`);
    return value.map((entry, i) => (i in change ? changed(entry, change[i], `${path}.${i}`) : entry));
  }
  const fields = new Map(Object.entries(isObject(value) ? value : {}));
  for (const [name, inner] of Object.entries(change))
    fields.set(name, changed(fields.get(name), inner, `${path}.${name}`));
  return Object.fromEntries(fields);
}

function entriesOf(list: readonly unknown[]): string {
  if (list.length === 0) return "the list is empty";
  const names = list.map((entry, i) => (isObject(entry) && entry.fault ? `${i} (${entry.fault})` : i));
  const shown = names.length > 6 ? [...names.slice(0, 5), "…", names.at(-1)] : names;
  return `name an entry by its position, which counts from 0: ${shown.join(", ")}`;
}

/** Throws UsageError if these merged settings have paths into a schedule, but no schedule. */
export function requireSchedule({ [FIELD]: schedule }: Settings, source: string): void {
  const [first = ""] = isObject(schedule) ? Object.keys(schedule) : [];
  if (/^\d+$/.test(first))
    throw new UsageError(
      `${source}: ${FIELD}.${first}: there is no schedule to change; list the faults under ${FIELD} first, as in ${FIELD}: [{ at: 1s, fault: kill }]`,
    );
}

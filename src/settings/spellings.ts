/** How people write settings, in flags and files alike: `1m30s`, `none`, `kill,pause`, `2n`, `network.loss: 0.1`. */

import { z } from "zod";
import type { SystemOfServices } from "../../cluster/services/definition.ts";
import { isObject } from "../../core/history/json.ts";
import { type Spelling, spelledPaths } from "../../core/plan/facts.ts";
import { flattened, merged, nested, type Settings, settingAt } from "../../core/plan/layers.ts";
import { PlanFields, type PlanInput, withSetting } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { LIMITS, tooDeep } from "./limits.ts";
import { seconds } from "./numbers.ts";
import {
  changesSchedule,
  requireSchedule,
  withChangedSchedule,
  withScheduleLast,
} from "./scheduled-faults.ts";
import { withoutForeignOptions } from "./workload-options.ts";

export type { Settings };

export const NUMBER = /^-?\d+(\.\d+)?$/;
/** "10", or "2n" for two per node. Throws UsageError that begins with `name`. */
export function threads(name: string, text: string, nodes: number): number {
  const match = /^(\d+)(n?)$/.exec(text);
  if (match === null)
    throw new UsageError(`${name}: ${text} is not a count; write 10, or 2n for two per node`);
  return Number(match[1]) * (match[2] === "n" ? nodes : 1);
}

/** "kill,pause" or "none" as a list. Throws UsageError that begins with `name`. */
export function faultList(name: string, text: string): string[] {
  if (text === "none" || text === "") return [];
  const names = text.split(",").map((each) => each.trim());
  if (names.includes(""))
    throw new UsageError(`${name}: ${text} lacks a name; write kill,partition, or none`);
  if (names.includes("none")) throw new UsageError(`${name}: ${text} names faults and none; leave one out`);
  return names;
}

/**
 * The group that the path of a `--set` leaves out. An option may be named without its system, `bug` for `kv.bug`, and a
 * setting of a service without `services`: `api.replicas`.
 */
export function groupOf(path: string, system: SystemOfServices | undefined): string | undefined {
  const [first = ""] = path.split(".");
  if (system?.options instanceof z.ZodObject && Object.hasOwn(system.options.shape, first))
    return system.name;
  return Object.hasOwn(system?.services ?? {}, first) && !(first in PlanFields.shape)
    ? "services"
    : undefined;
}

/** Adds to a plan what its system has as defaults. */
export type Complete = (plan: PlanInput) => PlanInput;

/** The plan that layers of settings describe, the last on top. Throws UsageError that begins with `source`. */
export function planOf(
  layers: readonly Settings[],
  source: string,
  complete: Complete = (plan) => plan,
): Record<string, unknown> {
  const stated = layered(layers, source);
  // Paths into a schedule that no layer has change the schedule of the system's defaults.
  const system = typeof stated.system === "string" ? stated.system : undefined;
  const defaults = changesSchedule(stated) ? complete({ system, faults: [] }) : {};
  const settings = withChangedSchedule(defaults, stated, source);
  requireSchedule(settings, source);
  return normalized(settings, source, complete);
}

/** Merges layers, the last on top, and leaves their values as they were written. Throws UsageError. */
export function layered(layers: readonly Settings[], source = "plan"): Settings {
  const all = layers.flatMap(withScheduleLast).map((layer) => grouped(layer, source));
  return withoutForeignOptions(all).reduce((below, above) => {
    // A higher layer could turn the value into a group again, and the lower group would be lost without an error.
    for (const [field, value] of Object.entries(above))
      if (Object.hasOwn(below, field) && isObject(below[field]) && !isObject(value))
        throw new UsageError(`${source}: ${field}: ${JSON.stringify(value)} is not a map of settings`);
    return merged(below, withChangedSchedule(below, above, source));
  }, {});
}

/** What the layers set, with each value under its whole path. Throws UsageError. */
export function byPath(layers: readonly Settings[], source?: string): Settings {
  return flattened(layered(layers, source));
}

/** `plan` with the settings of `--set` on top. Throws UsageError. */
export function withOverrides(plan: PlanInput, overrides: Settings = {}): PlanInput {
  return Object.keys(overrides).length === 0 ? plan : planOf([plan, overrides], "--set");
}

/** The size of the cluster of a plan that has not been checked yet. */
function nodesOf({ nodes, system, place, ssh }: Settings, complete: Complete): number {
  if (typeof nodes === "number") return nodes;
  const hosts = place === "ssh" ? ({ place, ssh } as PlanInput) : {};
  return (
    complete({ system: typeof system === "string" ? system : undefined, faults: [], ...hosts }).nodes ?? NODES
  );
}

export const FLAG_NAMES: ReadonlyMap<string, string> = new Map([
  ["fault-interval", "faultInterval"],
  ["fail-fast", "failFast"],
]);

/** Turns settings that are named by their path or their flag into fields and groups. Throws UsageError. */
function grouped(settings: Settings, source: string): Settings {
  const entries = Object.entries(settings).map(
    ([path, value]) => [FLAG_NAMES.get(path) ?? path, value] as const,
  );
  const paths = entries.filter(([path]) => path.includes("."));
  if (paths.length > LIMITS.paths)
    throw new UsageError(
      `${source}: names ${paths.length} settings by their path; the limit is ${LIMITS.paths}`,
    );
  if (paths.some(([path]) => path.split(".").length > LIMITS.depth)) throw tooDeep(source);
  return nested(Object.fromEntries(entries));
}

/** How users may spell the value at each path. */
export const SPELLINGS: ReadonlyMap<string, Spelling> = new Map(spelledPaths(PlanFields));
const NODES = PlanFields.shape.nodes.parse(undefined);

type Meaning = (name: string, text: string) => unknown;

/**
 * Converts the values of `plan` that are spelled as in flags into those of its schema. Values that are not strings are
 * left to the schema. Throws a UsageError that begins with `source`.
 */
function normalized(plan: Settings, source: string, complete: Complete): Record<string, unknown> {
  let result = { ...plan };
  const { faults, bug } = plan;
  if (bug === "none" || bug === null) result.bug = "";
  if (Array.isArray(faults) && faults.every((fault) => typeof fault === "string"))
    result.faults = faults.join(",");
  // Threads come after the numbers and lists that give the size of the cluster.
  const meanings: Record<Spelling, Meaning> = {
    seconds,
    number: (_, text) => (NUMBER.test(text) ? Number(text) : text),
    list: (_, text) => text.split(",").map((each) => each.trim()),
    threads: (name, text) => threads(name, text, nodesOf(result, complete)),
    milliseconds: (name, text) =>
      NUMBER.test(text) ? Number(text) : Math.round(seconds(name, text) * 1e6) / 1e3,
    faults: faultList,
  };
  for (const [spelling, meaning] of Object.entries(meanings))
    for (const [path, its] of SPELLINGS)
      if (its === spelling) result = read(result, path, `${source}: `, meaning);
  return result;
}

/** `group` with the meaning of the text at `path`. An error names the path after `prefix`. */
function read(group: Settings, path: string, prefix: string, meaning: Meaning): Settings {
  const [outer = "", inner] = path.split(".*.");
  const value = settingAt(group, outer);
  if (inner === undefined)
    return typeof value === "string" ? withSetting(group, path, meaning(prefix + path, value.trim())) : group;
  if (!Array.isArray(value)) return group;
  const entries = value.map((entry, i) => read(entry, inner, `${prefix}${outer}.${i}.`, meaning));
  return withSetting(group, outer, entries);
}

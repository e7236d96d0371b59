/** The command line that repeats a run. */

import { withServices } from "../../cluster/services/settings.ts";
import type { PlanInput } from "../../core/plan.ts";
import { parsePlan } from "../../systems/plan.ts";
import type { Project } from "../project/config.ts";
import { isNative, systemOf } from "../registry.ts";
import { Gate } from "./gate/gate.ts";
import { defaultPlace } from "./resolve.ts";

/** A run's directory, as far as a command line needs it. */
interface Stored {
  readonly path: string;
  systemFile?(): string | undefined;
}

/** The one line that repeats the run in `directory`, which `input` describes. A script is too long for a line. */
export function repeatLine(input: PlanInput, directory: Stored, project: Project): string {
  const name = input.system ?? systemOf(input, project).name;
  const file = project.systemFiles?.[name] ?? directory.systemFile?.();
  const system = project.systems.find((each) => each.name === name);
  // Flags leave out what is at its default, which only the system's code knows.
  if (input.script !== undefined || system === undefined || file !== project.systemFiles?.[name])
    return storedRunLine(`run --plan ${quote(`${directory.path}/plan.json`)}`, input, directory, project);
  const { system: _, ...rest } = input;
  const place = isNative(system) ? undefined : defaultPlace(system, project);
  const flags = planFlags(rest, { place, ...withServices(system.defaults ?? {}, system), system: name });
  return ["npx faultline run", ...systemFlags(name, project), flags, ...(project.flags ?? [])]
    .join(" ")
    .trimEnd();
}

/** The flags that select this system of the project. */
export function systemFlags(system: string | undefined, project: Project): readonly string[] {
  const name = system ?? systemOf({}, project).name;
  const isImplied = name === parsePlan({}).system && project.configFile === undefined;
  return isImplied ? [] : [...configFlags(project), "--system", quote(project.systemFiles?.[name] ?? name)];
}

/** Returns no flags for the config file that is found by default. */
export function configFlags({ configFile }: Project): readonly string[] {
  return configFile === undefined || /^faultline\.config\.m?[jt]s$/.test(configFile)
    ? []
    : ["--config", quote(configFile)];
}

/** A `command` that reads the plan of a stored run, with what it needs besides: the system's file, and allowances. */
export function storedRunLine(command: string, plan: PlanInput, directory: Stored, project: Project): string {
  const file = project.systemFiles?.[plan.system ?? systemOf(plan, project).name] ?? directory.systemFile?.();
  const system = file === undefined ? [] : ["--system", quote(file)];
  return [
    "npx faultline",
    command,
    ...configFlags(project),
    ...system,
    ...new Gate(project).flagsFor([plan]),
    ...(project.flags ?? []),
  ].join(" ");
}

/** The flags that say the same as `input`: paste them behind `faultline run` to repeat it. `defaults` are the system's. */
export function planFlags(given: PlanInput, defaults: PlanInput = {}): string {
  const words: string[] = [];
  // A setting at its default is left out, unless a swarm would draw it.
  const input = given.swarm === true ? given : withoutDefaults(given, defaults);
  const { workload, faults, faultInterval, duration, timeout, failFast, swarm, version: _, ...rest } = input;
  if (workload !== undefined) words.push("--workload", quote(workload));
  if (faults !== undefined) words.push("--faults", faults.length === 0 ? "none" : quote(faults.join(",")));
  if (faultInterval !== undefined) words.push("--fault-interval", `${faultInterval}s`);
  if (duration !== undefined) words.push("--duration", `${duration}s`);
  if (timeout !== undefined) words.push("--timeout", `${timeout}s`);
  for (const name of ["system", "place", "target", "nodes", "concurrency", "rate", "bug", "seed"] as const) {
    const value = name === "nodes" && defaults.services !== undefined ? undefined : rest[name];
    if (value !== undefined && value !== "") words.push(`--${name}`, quote(String(value)));
  }
  if (rest.budget !== undefined) words.push("--steps", `${rest.budget}`);
  if (rest.client !== undefined) words.push("--set", quote(`client=${rest.client}`));
  if (failFast === true) words.push("--fail-fast");
  if (swarm === true) words.push("--swarm");
  for (const [group, settings] of Object.entries(rest)) {
    if (typeof settings !== "object" || group === "script") continue;
    const entries = Array.isArray(settings)
      ? [[group, settings] as const]
      : settingsIn(group, settings, defaults);
    for (const [path, value] of entries)
      if (value !== undefined) words.push("--set", quote(`${path}=${JSON.stringify(value)}`));
  }
  return words.join(" ");
}

/** The defaults of services, by path. A swarm never draws them, so they can always be left out. */
function settingsIn(
  group: string,
  settings: object,
  { services }: PlanInput,
): (readonly [string, unknown])[] {
  if (group !== "services")
    return Object.entries(settings).map(([name, value]) => [`${group}.${name}`, value]);
  return Object.entries(settings).flatMap(([service, own]) =>
    Object.entries(own)
      .filter(([name, value]) => JSON.stringify(value) !== JSON.stringify(services?.[service]?.[name]))
      .map(([name, value]) => [`services.${service}.${name}`, value] as const),
  );
}

function withoutDefaults(input: PlanInput, changed: PlanInput): PlanInput {
  const defaults: Record<string, unknown> = { ...parsePlan(changed), system: parsePlan({}).system };
  const kept = (value: unknown, standard: unknown): unknown => {
    if (typeof value !== "object" || value === null || Array.isArray(value))
      return JSON.stringify(value) === JSON.stringify(standard) ? undefined : value;
    const fields = (standard ?? {}) as Record<string, unknown>;
    return Object.fromEntries(
      Object.entries(value).filter(([name, inner]) => kept(inner, fields[name]) !== undefined),
    );
  };
  return Object.fromEntries(
    Object.entries(input).flatMap(([name, value]) => {
      // The names of what was run are always shown. So is `nodes` with hosts, since each host would otherwise get one
      // node.
      const isNamed = name === "workload" || name === "seed" || (name === "nodes" && input.ssh !== undefined);
      const left = isNamed ? value : kept(value, defaults[name]);
      return left === undefined ? [] : [[name, left]];
    }),
  );
}

export function quote(word: string): string {
  return /^[\w.,:=/@+-]+$/.test(word) ? word : `'${word.replaceAll("'", `'\\''`)}'`;
}

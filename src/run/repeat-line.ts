/** The command line that repeats a run. */

import { split } from "shlex";
import { withServices } from "../../cluster/services/settings.ts";
import { isObject } from "../../core/history/json.ts";
import { settingsOf } from "../../core/plan/hints.ts";
import type { PlanInput } from "../../core/plan.ts";
import { quote } from "../../reports/html/shell-word.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { parsePlan } from "../../systems/plan.ts";
import type { Project } from "../project/config.ts";
import { isNative, systemOf } from "../registry.ts";
import { seconds } from "../settings/numbers.ts";
import { isInSchedule } from "../settings/scheduled-faults.ts";
import { groupOf, NUMBER, type Settings, SPELLINGS, withOverrides } from "../settings/spellings.ts";
import { type Masks, textsOf, type Variables, variablesOf } from "../store/masks.ts";
import { Gate } from "./gate/gate.ts";
import { placeIn, withOwnDefaults } from "./resolve.ts";

/** A run's directory, as far as a command line needs it. */
interface Stored {
  readonly path: string;
  systemFile?(): string | undefined;
  masks?(): Masks | undefined;
}

/** The longest command that still fits a line of a terminal. */
const LONGEST = 100;

/** The one line that repeats the run in `directory`, which `input` describes: by flags if they fit, or by its stored plan. */
export function repeatLine(input: PlanInput, directory: Stored, project: Project): string {
  return fitting(lineOfFlags(input, directory, project), input, directory, project);
}

/** The `line`, unless it is too long and the one that names the stored plan is shorter. */
export function fitting(
  line: string | undefined,
  input: PlanInput,
  directory: Stored,
  project: Project,
): string {
  if (line !== undefined && (line.length <= LONGEST || directory.path === "")) return line;
  const stored = storedRunLine(
    `run --plan ${quote(`${directory.path}/plan.json`)}`,
    input,
    directory,
    project,
  );
  return line !== undefined && line.length <= stored.length ? line : stored;
}

export function namesStoredPlan(line: string): boolean {
  return line.startsWith("npx faultline run --plan ");
}

/** The line that repeats a run without its directory, however long. Undefined if flags cannot say it, as for a script. */
export function lineOfFlags(input: PlanInput, directory: Stored, project: Project): string | undefined {
  const name = input.system ?? systemOf(input, project).name;
  const file = project.systemFiles?.[name] ?? directory.systemFile?.();
  const system = project.systems.find((each) => each.name === name);
  // Flags leave out what is at its default, which only the system's code knows.
  if (input.script !== undefined || system === undefined || file !== project.systemFiles?.[name])
    return undefined;
  const variables = variablesIn(input, directory);
  const defaults = defaultsFor(input, system, project, variables);
  // Without a seed, the command would draw one.
  const plan = { ...input, system: undefined, seed: input.seed ?? defaults.seed };
  const words = planWords(plan, defaults, system).map((word) => shellWord(word, variables));
  return ["npx faultline run", ...systemFlags(name, project), ...words, ...(project.flags ?? [])].join(" ");
}

/**
 * The settings that a command gets for certain if it leaves them out. The plan may be untrusted, so it is not resolved:
 * that may start the programs that it names.
 */
function defaultsFor(
  input: PlanInput,
  system: SystemDefinition,
  project: Project,
  variables: Variables,
): PlanInput {
  const place = isNative(system) ? undefined : placeIn({ system: system.name }, project);
  const own = isNative(system) ? {} : withOwnDefaults({ workload: input.workload }, system);
  const isCompleted = project.backends.some(
    ({ name, complete }) => complete && name === (input.place ?? place),
  );
  const usual = parsePlan({ ...withServices(own, system), place, system: system.name });
  // A secret at its default needs no variable.
  const secret = Object.entries(Object(system.options?.safeParse({}).data)).filter(([, value]) =>
    textsOf(value).some(([, text]) => Object.values(variables).some((each) => text.includes(each))),
  );
  return {
    ...usual,
    [system.name]: { ...Object.fromEntries(secret), ...settingsOf(usual, system.name) },
    ...(!isNative(system) && { faults: own.faults }),
    ...(system.threadsPerNode !== undefined && { concurrency: undefined }),
    ...(isCompleted && { nodes: undefined, faults: undefined }),
  };
}

export function variablesIn(plan: PlanInput, directory: Stored): Variables {
  return directory.masks?.()?.variables ?? variablesOf(plan);
}

/** The flags that select this system of the project. */
export function systemFlags(system: string | undefined, project: Project): readonly string[] {
  const name = system ?? systemOf({}, project).name;
  const isImplied = name === parsePlan({}).system && project.configFile === undefined;
  return isImplied ? [] : [...configFlags(project), "--system", quote(project.systemFiles?.[name] ?? name)];
}

/** The flags that load this project again. */
export function projectFlags(project: Project): readonly string[] {
  const files = Object.values(project.systemFiles ?? {}).map((file) => `--system ${quote(file)}`);
  return [...configFlags(project), ...files];
}

/** Returns no flags for the config file that is found by default. */
function configFlags({ configFile }: Project): readonly string[] {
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
    ...allowFlags([plan], project, variablesIn(plan, directory)),
    // These two commands reach no cluster, and refuse the flags that describe one.
    ...(/^(?:check|replay) /.test(command) ? [] : (project.flags ?? [])),
  ].join(" ");
}

/** The flags without which the gate refuses these plans. */
export function allowFlags(
  plans: readonly PlanInput[],
  project: Project,
  variables: Variables = Object.assign({}, ...plans.map((plan) => variablesOf(plan))),
): readonly string[] {
  const flags = new Gate(project).flagsFor(plans);
  if (Object.keys(variables).length === 0) return flags;
  return flags.flatMap(split).map((word) => shellWord(word, variables));
}

/** The flags that say the same as a plan of the built-in store. */
export function planFlags(input: PlanInput): string {
  const variables = variablesOf(input);
  return planWords(input, parsePlan({}))
    .map((word) => shellWord(word, variables))
    .join(" ");
}

/** The flags that give these settings, which are named by their path. */
export function setFlags(settings: Settings = {}): readonly string[] {
  // A path into the schedule makes no plan by itself.
  const whole = Object.entries(settings).filter(([path]) => !isInSchedule(path));
  const variables = variablesOf(withOverrides({}, Object.fromEntries(whole)));
  return Object.entries(settings).map(
    ([path, value]) => `--set ${shellWord(`${path}=${textOf(path, value)}`, variables)}`,
  );
}

/** The fields that have a flag with a value, in the order of a line. */
const FLAGS: ReadonlyMap<string, string> = new Map([
  ["workload", "--workload"],
  ["faults", "--faults"],
  ["faultInterval", "--fault-interval"],
  ...["duration", "timeout", "system", "place", "target", "nodes", "concurrency", "rate", "bug", "seed"].map(
    (field) => [field, `--${field}`] as const,
  ),
  ["budget", "--steps"],
]);

function planWords(input: PlanInput, defaults: PlanInput, system?: SystemDefinition): string[] {
  const { version: _, script: __, ...settings } = input;
  const isDrawn = (input.swarm ?? defaults.swarm) === true;
  return [...new Set([...FLAGS.keys(), "client", "failFast", "swarm", ...Object.keys(settings)])].flatMap(
    (field) => {
      if (field === "nodes" && defaults.services !== undefined) return [];
      // A swarm would draw what is left out, except for services.
      const isShown =
        field === "workload" ||
        field === "seed" ||
        (isDrawn && !["services", "bug", "failFast"].includes(field));
      return changesIn(
        [field],
        Object(settings)[field],
        isShown ? undefined : Object(defaults)[field],
      ).flatMap(([path, value]) => {
        const escaped = groupOf(path, system) === undefined ? path : `.${path}`;
        return flagOf(path, value) ?? ["--set", `${escaped}=${textOf(path, value)}`];
      });
    },
  );
}

/** The settings that differ from the `usual` ones, by path. A map that is the value of an option stays whole. */
function changesIn(path: readonly string[], value: unknown, usual: unknown): (readonly [string, unknown])[] {
  if (value === undefined || JSON.stringify(value) === JSON.stringify(usual)) return [];
  const isMerged = isObject(value) && path.length <= (path[0] === "services" ? 2 : 1);
  const entries = isMerged ? Object.entries(value) : [];
  const hasPaths = entries.every(([name]) => /^[\w@/:-]+$/.test(name));
  if (!isMerged || !hasPaths || (entries.length === 0 && usual === undefined))
    return [[path.join("."), value]];
  return entries.flatMap(([name, inner]) => changesIn([...path, name], inner, Object(usual)[name]));
}

/** Undefined if the setting has no flag, or one that would not read this value exactly. */
function flagOf(path: string, value: unknown): string[] | undefined {
  if (value === true && (path === "swarm" || path === "failFast"))
    return [path === "swarm" ? "--swarm" : "--fail-fast"];
  const flag = FLAGS.get(path);
  if (flag === undefined || (typeof value === "number" && !NUMBER.test(`${value}`))) return undefined;
  if (Array.isArray(value)) return [flag, value.join(",") || "none"];
  // A time with a unit is rounded.
  const hasUnit = SPELLINGS.get(path) === "seconds" && seconds(flag, `${value}s`) === value;
  return [flag, hasUnit ? `${value}s` : `${value}`];
}

/** JSON that a terminal and a page show as it is. */
function textOf(path: string, value: unknown): string {
  if (path === "client" && /^[a-z][\w-]*$/.test(`${value}`)) return `${value}`;
  return JSON.stringify(value).replace(/(?! )[\p{C}\p{Z}]/gu, (character) =>
    character.replace(/./gs, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`),
  );
}

/** A variable stands for each secret of a setting. The shell refuses the command if one is not set. */
function shellWord(word: string, variables: Variables): string {
  const spelled = (text: string, [first, ...others]: readonly (readonly [string, string])[]): string => {
    if (first === undefined) return text && quote(text);
    const parts = text.split(JSON.stringify(first[1]).slice(1, -1));
    return parts.map((part) => spelled(part, others)).join(`"\${${first[0]}:?}"`);
  };
  const [, path, value = ""] = /^([^=]+=)(.+)$/s.exec(word) ?? [];
  const hidden = spelled(value, Object.entries(variables));
  return path === undefined || hidden === quote(value) ? quote(word) : quote(path) + hidden;
}

export { quote };

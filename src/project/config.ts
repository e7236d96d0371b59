/** Validates a project's config, which may be untyped JavaScript, and builds the registry from it. */
import type { Attachment } from "../../cluster/attached/definition.ts";
import { withServices } from "../../cluster/services/settings.ts";
import type { Fault } from "../../core/fault.ts";
import { suggestion } from "../../core/plan/names.ts";
import { PlanFields } from "../../core/plan.ts";
import { optionsOf } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { withOwnFaults } from "../../nemesis/index.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import { parsePlan } from "../../systems/plan.ts";
import { replaceableWorkloads } from "../../workloads/index.ts";
import type { Attaching } from "../attached/backend.ts";
import {
  builtins,
  clientOf,
  isNative,
  type ProjectChecker,
  type Registry,
  workloadsFor,
} from "../registry.ts";
import { withAttached } from "./attached.ts";
import { requireFieldTypes } from "./field-types.ts";
import type { Sources } from "./load.ts";
import { requireServices } from "./services.ts";

/** The default export of faultline.config.ts. */
export interface Config {
  /**
   * The first system is tested unless a plan names another. A system replaces a built-in one of the same name, except
   * raftkv and etcd.
   */
  readonly systems?: readonly SystemDefinition[];
  readonly workloads?: readonly WorkloadFactory<unknown>[];
  readonly faults?: readonly Fault[];
  readonly checkers?: readonly ProjectChecker[];
  /** The running clusters for `--place attached`, by the name of their system, which may be built in. */
  readonly attached?: { readonly [system: string]: Attachment };
}

/**
 * Declares a project's systems, workloads, faults and checkers. Export the result from faultline.config.ts.
 *
 * @example
 * const api = defineSystem({ name: "api", ports: [8080], program: () => ({ command: ["node", "api.js"] }) });
 * export default defineConfig({ systems: [api] });
 */
export function defineConfig(config: Config): Config {
  return config;
}

/** A registry with the files that it was loaded from, which a repeat line has to name. */
export interface Project extends Registry {
  readonly configFile?: string;
  /**
   * From these, another thread can load the project.
   *
   * @hidden
   */
  readonly sources?: Sources;
  /** The argument of `--system` for each system, by name. */
  readonly systemFiles?: { readonly [system: string]: string };
  /** Flags of this command that no plan holds. They end its repeat and resume lines. */
  readonly flags?: readonly string[] | undefined;
}

/** For each list of the config, the method by which its entries are recognized. */
const KINDS = { systems: undefined, workloads: "create", faults: "open", checkers: "check" } as const;
/** Names become directories, fields of plans and words of commands. */
const NAME = /^[A-Za-z0-9][\w-]*$/;

/** The built-ins and what `config` adds. Throws UsageError that begins with `source`. */
export function projectOf(config: Config, source: string, attaching?: Attaching): Project {
  try {
    requireConfig(config);
    const { attached: _, ...lists } = config;
    requireShape(lists);
    const { systems = [], workloads = [], faults = [], checkers = [] } = config;
    const own = systems.filter((system) => !builtins.systems.includes(system));
    const shadowed = (system: SystemDefinition): boolean =>
      !isNative(system) && own.some(({ name }) => name === system.name);
    const replaced = replaceableWorkloads.filter(({ name, client, connect }) =>
      workloads.some((each) => each.name === name || (connect === undefined && each.client === client)),
    );
    const shared = [
      ...new Set([...builtins.workloads.filter((each) => !replaced.includes(each)), ...workloads]),
    ];
    for (const system of own) requireOwnWorkloads(system);
    const registry = {
      ...builtins,
      systems: [...new Set([...systems, ...builtins.systems.filter((system) => !shadowed(system))])],
      workloads: [...new Set([...shared, ...own.flatMap((system) => system.workloads ?? [])])],
      faults: withOwnFaults(builtins.faults, faults),
      checkers,
    };
    requireUnique(
      "system",
      registry.systems.map(({ name }) => name),
    );
    requireUnique(
      "fault",
      registry.faults.map(({ name }) => name),
    );
    requireUnique(
      "checker",
      checkers.map(({ name }) => name),
    );
    requireUnique(
      "workload",
      shared.map((each) => `${each.name} (client ${clientOf(each)})`),
    );
    for (const system of own) requireSystem(system, registry);
    for (const checker of checkers) requireWorkloads(checker, registry);
    return withAttached(registry, config, attaching);
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(`${source}: ${error.message}`) : error;
  }
}

/** Refuses a system, another entry of a config, or a list of those, in the place of the config. */
function requireConfig(config: Config): void {
  const isList = Array.isArray(config);
  const entry = Object(isList ? config[0] : config) as { readonly [field: string]: unknown };
  if (typeof entry.name !== "string" || "systems" in entry) return;
  const [kind = "systems"] =
    Object.entries(KINDS).find(([, method]) => method && typeof entry[method] === "function") ?? [];
  const found = isList ? `a list of ${kind}` : `the ${kind.slice(0, -1)} ${JSON.stringify(entry.name)}`;
  throw new UsageError(
    `expected a config, but found ${found}; wrap it, as in export default { ${kind}: [...] }`,
  );
}

function requireShape(config: Config): void {
  for (const [kind, items = []] of Object.entries(config)) {
    if (!Object.hasOwn(KINDS, kind))
      throw new UsageError(
        `there is no ${JSON.stringify(kind)}; ${suggestion(kind, [...Object.keys(KINDS), "attached"])}`,
      );
    if (!Array.isArray(items)) throw new UsageError(`${kind} is not a list; write ${kind}: [...]`);
    const method = KINDS[kind as keyof typeof KINDS];
    for (const [i, item] of items.entries()) {
      const fields = Object(item) as { readonly [field: string]: unknown };
      if (typeof fields.name !== "string" || !NAME.test(fields.name))
        throw new UsageError(`${kind}[${i}] needs a name of letters, digits and dashes`);
      if (method !== undefined && typeof fields[method] !== "function")
        throw new UsageError(
          `${kind}[${i}], ${fields.name}, ${"operations" in fields ? "must be made with defineWorkload(…)" : `lacks the function ${method} (see docs/guides/extending.md)`}`,
        );
    }
  }
}

function requireUnique(kind: string, names: readonly string[]): void {
  const twice = names.find((name, i) => names.indexOf(name) !== i);
  if (twice !== undefined) throw new UsageError(`there is a ${kind} ${twice} already; choose another name`);
}

/** A system's own workloads may reuse the names of other systems' workloads and of built-in ones, which they override. */
function requireOwnWorkloads({ name, workloads = [] }: SystemDefinition): void {
  try {
    requireShape({ workloads });
    requireUnique(
      "workload",
      workloads.map((workload) => workload.name),
    );
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(`system ${name}: ${error.message}`) : error;
  }
}

function requireSystem(system: SystemDefinition, registry: Registry): void {
  const { name, clients, options, defaults } = system;
  if (name in PlanFields.shape)
    throw new UsageError(`system ${name}: plans have a field of that name; choose another`);
  requireServices(system);
  requireFieldTypes(system);
  if (
    typeof clients !== "object" ||
    clients === null ||
    workloadsFor(system, registry).every((each) => each.name === "none")
  ) {
    const kinds = new Set(
      registry.workloads.filter((each) => each.name !== "none" && !each.connect).map(clientOf),
    );
    throw new UsageError(
      `system ${name} has no client that a workload uses; give its clients one of ${[...kinds].join(", ")}, or give it workloads: [defineWorkload(…)]`,
    );
  }
  if (options !== undefined && typeof options.safeParse !== "function")
    throw new UsageError(
      `system ${name}: options is not a schema; write options: z.object({ size: z.number().default(1) })`,
    );
  const source = `defaults of system ${name}`;
  optionsOf(system, parsePlan({ ...withServices(defaults ?? {}, system), system: name }, source));
}

/** A checker for a misspelt workload would never run. */
function requireWorkloads({ name, workloads = [] }: ProjectChecker, registry: Registry): void {
  const names = [...new Set(registry.workloads.map((workload) => workload.name))];
  const unknown = workloads.find((workload) => !names.includes(workload));
  if (unknown !== undefined)
    throw new UsageError(`checker ${name}: workload ${unknown} is unknown; ${suggestion(unknown, names)}`);
}

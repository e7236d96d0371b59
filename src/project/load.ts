/** Imports a project's code: its config file, and a system or a model that a flag names. Nothing else ever names code to import. */

import { existsSync, statSync } from "node:fs";
import { join, relative } from "node:path";
import { code } from "../../cluster/installation.ts";
import { lookUp } from "../../core/plan/names.ts";
import { declareSettings } from "../../core/secrets/declared.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import type { Attaching } from "../attached/backend.ts";
import { builtins } from "../registry.ts";
import { exampleAdvice } from "../store/settings-file.ts";
import { type Config, type Project, projectOf } from "./config.ts";
import type { Importer } from "./importer.ts";

/** The files of a project, as plain data: every worker thread loads them for itself. */
export interface Sources {
  readonly configFile?: string | undefined;
  readonly systemFile?: string | undefined;
  readonly attaching?: Attaching | undefined;
  /** See `Project`. */
  readonly flags?: readonly string[] | undefined;
}

/** Resolves to the default export of a file. `expected` shows what that should be. */
type Import = <Value>(file: string, expected: string) => Promise<Value>;

/** `--system maelstrom:./node ARGS` names a program that speaks Maelstrom's protocol. */
export const MAELSTROM_PREFIX = "maelstrom:";

/** `--system builtin:redis` names the built-in system, even if the project has one of that name. */
export const BUILTIN_PREFIX = "builtin:";

const CONFIG_FILES = ["ts", "mts", "js", "mjs"].map((ending) => `faultline.config.${ending}`);
const ENDINGS = ["", ".ts", ".mts", ".js", ".mjs", ".yaml", ".yml"];

/** The config file of a directory, if it has one. Throws UsageError if it has several. */
export function findConfig(directory: string): string | undefined {
  // A run directory may be untrusted, so a config in it is never loaded.
  if (["plan.json", "history.jsonl"].every((file) => existsSync(join(directory, file)))) return undefined;
  const found = CONFIG_FILES.filter((file) => existsSync(join(directory, file)));
  if (found.length > 1) throw new UsageError(`${found.join(" and ")} are both here; keep one of them`);
  return found[0] === undefined ? undefined : join(directory, found[0]);
}

export function isCode(path: string): boolean {
  return /\.[cm]?[jt]s$/.test(path);
}

/** Whether `--system` names a file: the name of a system has neither dot nor slash. */
export function isFile(system: string): boolean {
  return (
    /[./\\]/.test(system) || [MAELSTROM_PREFIX, BUILTIN_PREFIX].some((prefix) => system.startsWith(prefix))
  );
}

/** The system of `systemFile` comes first, in the place of one of its name. Throws UsageError. */
export async function loadProject(sources: Sources): Promise<Project> {
  let importer: Importer | undefined;
  const project = await projectIn(sources, async (file, expected) => {
    importer ??= await newImporter();
    return importDefault(importer, file, expected);
  });
  if (project === builtins) return project;
  // A stored run may refer to a secret that is the default of an option.
  for (const { options } of project.systems.filter((each) => !builtins.systems.includes(each)))
    declareSettings(options?.safeParse({}).data);
  return { ...(importer === undefined ? project : reloadable(project, importer)), sources };
}

function reloadable(project: Project, importer: Importer): Project {
  let remark: string | undefined;
  return {
    ...project,
    async reload(isSimulated) {
      // Loaded late: most commands run nothing.
      const { reloaded } = await import("./reload.ts");
      try {
        return remark ?? (await reloaded(project, importer, isSimulated));
      } catch (error) {
        remark = `The project's modules keep their state from run to run, since they cannot be loaded again: ${reasonOf(error)}.`;
        return remark;
      }
    },
  };
}

async function projectIn(sources: Sources, imported: Import): Promise<Project> {
  const { configFile, systemFile, attaching, flags } = sources;
  if ((configFile ?? systemFile ?? attaching) === undefined) return builtins;
  const config: Config =
    configFile === undefined ? {} : await imported(configFile, "defineConfig({ systems: [...] })");
  const configured = {
    ...projectOf(
      systemFile === undefined ? config : { ...config, attached: {} },
      configFile ?? "flags",
      attaching,
    ),
    ...(configFile !== undefined && { configFile }),
    flags,
  };
  if (systemFile === undefined) return configured;
  const system = await loadSystem(systemFile, imported);
  const systems = [system, ...(config.systems ?? []).filter(({ name }) => name !== system.name)];
  return {
    ...configured,
    ...projectOf({ ...config, systems }, systemFile, attaching),
    systemFiles: { [system.name]: systemFile },
  };
}

async function loadSystem(given: string, imported: Import): Promise<SystemDefinition> {
  if (given.startsWith(MAELSTROM_PREFIX)) {
    const { maelstromCommand } = await import("../../systems/maelstrom/system.ts");
    return maelstromCommand(given.slice(MAELSTROM_PREFIX.length));
  }
  if (given.startsWith(BUILTIN_PREFIX))
    return lookUp("built-in system", given.slice(BUILTIN_PREFIX.length), builtins.systems);
  const file = ENDINGS.map((ending) => given + ending).find((path) =>
    statSync(path, { throwIfNoEntry: false })?.isFile(),
  );
  if (file === undefined)
    throw new UsageError(
      `--system ${given}: there is no such file${exampleAdvice(given) || "; correct the path, or use a name from faultline list systems"}`,
    );
  if (/\.ya?ml$/.test(file)) return (await import("./yaml-system.ts")).readSystemFile(file);
  return imported(file, "defineSystem({ name, ... })");
}

/** The default export of a file that the command line names. `expected` shows what it should be. Rejects with UsageError. */
export async function importFile<Value>(file: string, expected: string): Promise<Value> {
  return importDefault(await newImporter(), file, expected);
}

async function newImporter(): Promise<Importer> {
  const [{ Importer }, faultline] = await Promise.all([
    import("./importer.ts"),
    // By its path: the package itself loads projects.
    import(new URL(`src/index${code.extension}`, code.root).href),
  ]);
  return new Importer(faultline);
}

async function importDefault<Value>(importer: Importer, file: string, expected: string): Promise<Value> {
  let exported: unknown;
  try {
    exported = await importer.importDefault(file);
  } catch (error) {
    throw new UsageError(`${file} cannot be loaded: ${reasonOf(error)}`);
  }
  const isNamespace =
    Object.prototype.toString.call(exported) === "[object Module]" || Object(exported).__esModule === true;
  if (typeof exported !== "object" || exported === null || Array.isArray(exported) || isNamespace)
    throw new UsageError(`${file} has no usable default export; write export default ${expected}`);
  return exported as Value;
}

/** Describes a load error in one line, with the location in the user's code or the command that helps. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const [, missing] = /Cannot find (?:module|package) '((?:@[\w.-]+\/)?\w[\w.-]*)/.exec(error.message) ?? [];
  if (missing !== undefined) return `the package ${missing} is missing; run npm install ${missing}`;
  const message = error.message.split("\nRequire stack")[0]?.replace(/\s+/g, " ").trim() ?? "";
  const frames = [...(error.stack ?? "").matchAll(/^ +at .*?(?:file:\/\/)?(\/[^\s()]+):(\d+):\d+\)?$/gm)];
  const [, path, line] = frames.find(([, path = ""]) => !/node_modules|\/dist\//.test(path)) ?? [];
  return path === undefined ? message : `${message} (${relative(".", path)}:${line})`;
}

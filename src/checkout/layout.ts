/** Where the project of the working directory lies in its repository, so that a checkout can stand in for it. */
import { realpathSync } from "node:fs";
import { relative, resolve } from "node:path";
import { isInside } from "../../cluster/files.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { Project } from "../project/config.ts";
import { BUILTIN_PREFIX, MAELSTROM_PREFIX } from "../project/load.ts";
import { builtins } from "../registry.ts";
import type { Repository } from "./repository.ts";

export interface Layout {
  /** The folder of the project, relative to the top of the repository. */
  readonly folder: string;
  /** Where the system's code is: in Faultline, or in the project, which may leave its build to the system's `build`. */
  readonly code: "faultline" | "project" | "self-building";
  /** The config, the system and the suite, relative to the top of the repository. */
  readonly ownFiles: readonly string[];
  /** Further words for each command of Faultline. */
  readonly flags: readonly string[];
}

export interface Invocation {
  readonly repository: Repository;
  readonly project: Project;
  /** The words of these flags. */
  readonly set: readonly string[];
  readonly allow: readonly string[];
  readonly jobs: number | undefined;
}

/** `systems` are those under test. Throws UsageError. */
export function layoutOf(
  { repository, project, set, allow, jobs }: Invocation,
  systems: Project["systems"],
  suiteFile: string | undefined,
): Layout {
  const here = realpathSync(".");
  /** Each commit has its own form of such a file. */
  const fileOf = (flag: string, path: string): string[] => {
    if (isInside(repository.top, resolve(here, path)))
      return [`${flag}=./${relative(here, resolve(here, path))}`];
    throw new UsageError(
      `${flag}: ${path} is outside this repository; run this command in the repository that has it`,
    );
  };
  const [systemFile] = systems.flatMap(({ name }) => project.systemFiles?.[name] ?? []);
  const isPath =
    systemFile !== undefined &&
    ![BUILTIN_PREFIX, MAELSTROM_PREFIX].some((prefix) => systemFile.startsWith(prefix));
  const isDefault = /^faultline\.config\.m?[jt]s$/.test(project.configFile ?? "faultline.config.ts");
  const flags = [
    ...(isDefault ? [] : fileOf("--config", project.configFile as string)),
    ...(isPath ? fileOf("--system", systemFile) : systemFile ? [`--system=${systemFile}`] : []),
    ...set.map((text) => `--set=${text}`),
    ...allow.map((text) => `--allow=${text}`),
    ...(jobs === undefined ? [] : [`--jobs=${jobs}`]),
  ];
  const own = systems.filter((system) => !builtins.systems.includes(system));
  const code = own.length === 0 ? "faultline" : own.every(({ build }) => build) ? "self-building" : "project";
  const configs = isDefault ? ["ts", "mts", "js", "mjs"].map((ending) => `faultline.config.${ending}`) : [];
  const ownFiles = [...configs, project.configFile, isPath && systemFile, suiteFile].flatMap((file) =>
    file ? relative(repository.top, resolve(here, file)) : [],
  );
  return { folder: relative(repository.top, here), code, ownFiles, flags };
}

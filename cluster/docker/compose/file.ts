/** Reads a compose file as Compose does: its variables, its YAML, and the services that extend others. */
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import type { z } from "zod";
import { UsageError } from "../../../core/usage-error.ts";
import { readEnvFile } from "./env-file.ts";
import { withoutExtends } from "./extends.ts";
import { FileFields } from "./fields.ts";
import { merged, untagged } from "./merge.ts";
import type { Table } from "./values.ts";
import { interpolate, interpolateAll, type Variables } from "./variables.ts";
import { readYaml } from "./yaml.ts";

export interface ComposeFile extends Pick<z.output<typeof FileFields>, "services" | "secrets" | "configs"> {
  readonly variables: Variables;
  /** Relative paths begin there. */
  readonly directory: string;
  /** The services that Compose starts without being asked for them. */
  readonly active: readonly string[];
  /** By name, why a service that may not be needed cannot be run. It is not among `services`. */
  readonly unusable: ReadonlyMap<string, string>;
}

/**
 * `given` overrides the environment, which overrides `.env` beside the file. The services that are `needed` must be
 * usable, and by default those are the active ones. Throws UsageError.
 */
export function readCompose(
  file: string,
  given: Variables,
  override?: string,
  needed?: readonly string[],
): ComposeFile {
  const directory = dirname(file);
  const variables = variablesOf(directory, readMerged(file, override), given);
  const read = (path: string): Table => interpolateAll(readYaml(path), variables) as Table;
  const whole = readMerged(file, override, (path) => withoutExtends({ file: path, directory }, read));
  const all = Object.entries<unknown>(Object(whole.services));
  const active = all.flatMap(([name, service]) =>
    isActive([Object(service).profiles ?? []].flat(), variables) ? name : [],
  );
  const unusable = new Map(
    all.flatMap(([name, service]) => {
      if ((needed ?? active).includes(name)) return [];
      const { error } = FileFields.safeParse({ services: { [name]: service } });
      return error === undefined ? [] : [[name, complaintOf(error)] as const];
    }),
  );
  const services = Object.fromEntries(all.filter(([name]) => !unusable.has(name)));
  const { data, error } = FileFields.safeParse({ ...whole, services });
  if (error !== undefined) throw new UsageError(complaintOf(error));
  return { ...data, variables, directory, active, unusable };
}

/** Whether a service with these profiles starts without being asked for. */
function isActive(profiles: readonly string[], { COMPOSE_PROFILES: chosen = "" }: Variables): boolean {
  return (
    profiles.length === 0 || chosen.split(",").some((each) => each === "*" || profiles.includes(each.trim()))
  );
}

function variablesOf(directory: string, { name }: Table, given: Variables): Variables {
  const outer = { ...process.env, ...given };
  const dotenv = join(directory, ".env");
  const isThere = fs.statSync(dotenv, { throwIfNoEntry: false })?.isDirectory() === false;
  const variables = { ...(isThere ? readEnvFile(dotenv, outer) : {}), ...outer };
  const project = typeof name === "string" ? interpolate(name, variables) : basename(directory);
  return { COMPOSE_PROJECT_NAME: project.toLowerCase().replace(/[^\w-]|^[_-]+/g, ""), ...variables };
}

/** The file that `docker compose` merges into this one without being asked, if there is one. */
export function overrideOf(file: string): string | undefined {
  if (!/^(docker-)?compose\.ya?ml$/.test(basename(file))) return undefined;
  return ["compose", "docker-compose"]
    .flatMap((name) => ["yml", "yaml"].map((ending) => join(dirname(file), `${name}.override.${ending}`)))
    .find((path) => fs.existsSync(path));
}

/** A file with its override on top. By default, no variable is filled in, and `extends` stays. */
export function readMerged(file: string, override: string | undefined, read = readYaml): Table {
  const below = untagged(read(file)) as Table;
  if (override === undefined) return below;
  try {
    return untagged(merged(below, read(override))) as Table;
  } catch (error) {
    throw new UsageError(`${basename(override)}: ${(error as Error).message}`);
  }
}

function complaintOf({ issues }: z.ZodError): string {
  const refused = issues.flatMap((issue) => {
    if (issue.code === "unrecognized_keys") return issue.keys.map((key) => [...issue.path, key].join("."));
    return issue.code === "custom" && issue.params?.isRefusal
      ? [`${issue.path.join(".")} (${issue.message})`]
      : [];
  });
  return refused.length > 0
    ? `not supported: ${refused.join(", ")}; remove that, docs/reference/faults.md lists what is`
    : issues.map(({ path, message }) => `${path.join(".")}: ${message}`).join("; ");
}

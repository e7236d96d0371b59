/** Reads a compose file as Compose does: its variables, its YAML, and the services that extend others. */
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { isNode, isPair, parseDocument, visit } from "yaml";
import type { z } from "zod";
import { isObject } from "../../../core/history/json.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { readEnvFile } from "./env-file.ts";
import { extended, merged } from "./extends.ts";
import { FileFields } from "./fields.ts";
import { pairsOf, type Table, withoutExtensions } from "./values.ts";
import { interpolate, interpolateAll, type Variables } from "./variables.ts";

export interface ComposeFile extends Pick<z.output<typeof FileFields>, "services" | "secrets" | "configs"> {
  readonly variables: Variables;
  /** Relative paths begin there. */
  readonly directory: string;
  /** The services that Compose starts without being asked for them. */
  readonly active: readonly string[];
  /** By name, why a service that may not be needed cannot be run. It is not among `services`. */
  readonly unusable: ReadonlyMap<string, string>;
}

const MOST_ALIASES = 100_000;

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
  const document = readMerged(file, override);
  const variables = variablesOf(directory, document, given);
  const whole = interpolateAll(document, variables) as Table;
  const servicesIn = (path: string): Table =>
    Object(path === file ? whole.services : interpolateAll(readYaml(path).services, variables));
  const all = Object.keys(servicesIn(file)).map((name) => [name, extended(file, name, servicesIn)] as const);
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

/** The YAML of a file with that of its override on top, before any variable is filled in. */
export function readMerged(file: string, override: string | undefined): Table {
  if (override === undefined) return readYaml(file);
  // Services may share a table by an anchor.
  const below: Table = JSON.parse(JSON.stringify(readYaml(file)));
  const drop = (keys: readonly string[]): void => {
    const parent = keys.slice(0, -1).reduce((table, key) => {
      if (Array.isArray(table[key])) table[key] = pairsOf(table[key]);
      return Object(table[key]);
    }, Object(below));
    delete parent[keys.at(-1) ?? ""];
  };
  try {
    return merged("", below, readYaml(override, drop)) as Table;
  } catch (error) {
    throw new UsageError(`${basename(override)}: ${(error as Error).message}`);
  }
}

/** `drop` gets the keys that lead to each value with the tag `!reset` or `!override`. */
function readYaml(file: string, drop?: (keys: readonly string[]) => void): Table {
  // YAML also ends a line at a lone carriage return, which the parser does not know.
  const text = fs.readFileSync(file, "utf8").replace(/\r\n?/g, "\n");
  const document = parseDocument(text, { merge: true, logLevel: "error" });
  if (document.errors[0] !== undefined) throw document.errors[0];
  visit(document, {
    Pair(_, pair, above) {
      const tag = isNode(pair.value) ? pair.value.tag : undefined;
      if (drop === undefined || (tag !== "!reset" && tag !== "!override")) return undefined;
      drop([...above, pair].flatMap((each) => (isPair(each) ? String(each.key) : [])));
      return tag === "!reset" ? visit.REMOVE : undefined;
    },
    Scalar(key, node) {
      if (key !== "key" && node.type === "PLAIN" && node.tag === undefined)
        node.value = integerOf(node.source ?? "") ?? node.value;
    },
  });
  const value: unknown = document.toJS({ maxAliasCount: MOST_ALIASES });
  return isObject(value) ? withoutExtensions(value) : {};
}

/** Compose reads 0440 as octal, and 1_000 as a number. One that a number would round is given as text. */
function integerOf(source: string): number | string | undefined {
  const [, sign, digits] = /^([-+]?)(\d[\d_]*|0b[01_]+|0o[0-7_]+|0x[\da-f_]+)$/i.exec(source) ?? [];
  const plain = digits?.replaceAll("_", "").replace(/^0(?=[0-7]+$)/, "0o");
  if (plain === undefined || /^0[box]$/i.test(plain)) return undefined;
  const value = sign === "-" ? -BigInt(plain) : BigInt(plain);
  return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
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

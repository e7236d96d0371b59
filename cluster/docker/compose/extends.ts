/** `extends`: a service on top of another, which may be in another file. */
import { dirname, resolve } from "node:path";
import { isObject } from "../../../core/history/json.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { pairsOf, type Table } from "./values.ts";

/** Lists that are one value, and lists that stand for tables. Any other is appended to. */
const WHOLE = ["command", "entrypoint", "test"];
const TABLES = ["environment", "args", "sysctls", "depends_on", "networks"];
const LISTS = ["env_file", "tmpfs"];

/** The service `name` of `file` without `extends`. `servicesIn` reads a file. Throws UsageError. */
export function extended(
  file: string,
  name: string,
  servicesIn: (file: string) => Table,
  seen: readonly string[] = [],
): unknown {
  const services = servicesIn(file);
  if (!Object.hasOwn(services, name)) throw new UsageError(`extends: ${file} has no service ${name}`);
  if (seen.includes(`${file} ${name}`)) throw new UsageError(`extends has a cycle through ${name}`);
  const given = services[name];
  if (!isObject(given) || given.extends === undefined) return given;
  const { extends: base, ...own } = given;
  const { service, file: other = file } = isObject(base) ? base : { service: base };
  const source = resolve(dirname(file), String(other));
  const inherited = extended(source, String(service), servicesIn, [...seen, `${file} ${name}`]);
  return merged("", withWholePaths(Object(inherited), dirname(source)), own);
}

/** `above` on top of `below`, as Compose merges the values of the field `key`. */
export function merged(key: string, below: unknown, above: unknown): unknown {
  if (below === undefined || above === undefined) return above === undefined ? below : above;
  const [a, b] = [below, above].map((value) => longForm(key, value));
  if (Array.isArray(a) && Array.isArray(b) && !WHOLE.includes(key)) return [...new Set([...a, ...b])];
  if (!isObject(a) || !isObject(b)) return b;
  return Object.fromEntries(
    Object.keys({ ...a, ...b }).map((each) => [each, merged(each, a[each], b[each])]),
  );
}

function longForm(key: string, value: unknown): unknown {
  if (key === "build" && typeof value === "string") return { context: value };
  if (TABLES.includes(key)) return pairsOf(value);
  return LISTS.includes(key) ? [value].flat() : value;
}

/** Its paths are relative to its own file. */
function withWholePaths(service: Table, directory: string): Table {
  const whole = (value: unknown, field: string, isPath = (_: string) => true): unknown => {
    if (isObject(value)) return { ...value, [field]: whole(value[field], field, isPath) };
    return typeof value === "string" && isPath(value)
      ? `${value.startsWith("/") ? "" : `${directory}/`}${value}`
      : value;
  };
  const { build, env_file: files = [], volumes = [] } = service;
  return {
    ...service,
    build: whole(build, "context"),
    env_file: [files].flat().map((each) => whole(each, "path")),
    volumes: [volumes].flat().map((each) => whole(each, "source", (source) => source.startsWith("."))),
  };
}

/** `extends`: a service on top of another, which may be in another file. */
import { dirname, resolve } from "node:path";
import { isObject } from "../../../core/history/json.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { changed, merged, untagged } from "./merge.ts";
import type { Table } from "./values.ts";

interface Origin {
  readonly file: string;
  /** Relative paths begin there. */
  readonly directory: string;
}

/** The content of a file without `extends`, which sees no override of that file. Throws UsageError. */
export function withoutExtends(first: Origin, read: (file: string) => Table): Table {
  const extended = (given: unknown, { file, directory }: Origin, seen: readonly string[]): unknown =>
    changed(given, ({ extends: reference, ...own }) => {
      const base = untagged(reference);
      if (base === undefined) return own;
      const { service, file: other } = isObject(base) ? base : { service: base, file: undefined };
      const source = other === undefined ? file : resolve(directory, String(other));
      const origin = { file: source, directory: source === file ? directory : dirname(source) };
      const name = String(service);
      if (seen.includes(`${source} ${name}`)) throw new UsageError(`extends has a cycle through ${name}`);
      const { services: all } = read(source);
      const services: Table = Object(Object(all)["!override"] ?? all);
      if (!Object.hasOwn(services, name)) throw new UsageError(`extends: ${source} has no service ${name}`);
      const inherited = untagged(extended(services[name], origin, [...seen, `${source} ${name}`]));
      return merged(withWholePaths(Object(inherited), origin.directory), own);
    });
  const document = read(first.file);
  const services = changed(document.services, (all) =>
    Object.fromEntries(Object.entries(all).map(([name, service]) => [name, extended(service, first, [])])),
  );
  return { ...document, services };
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

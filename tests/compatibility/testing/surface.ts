import { existsSync, readFileSync } from "node:fs";

type Lists = Record<string, string[]>;

/** What a release offered. From 0.3.0 on, what an earlier one has is left out. */
export interface Surface {
  /** By entry point and name, what `typeof` says. */
  readonly exports: Record<string, Record<string, string>>;
  readonly commands: Lists;
  readonly names: Lists;
  readonly suites: string[];
  readonly studies: string[];
  readonly defaults: object;
  /** Of the key-value store's JSON gateway. */
  readonly routes: string[];
  /** By the name of a file in schemas/, the paths of its fields. */
  readonly fields?: Lists;
}

/** The folders of testdata/. */
export const releases = [
  "0.1.0",
  "0.1.0-e5c02b10",
  "0.2.0",
  "0.3.0",
  "0.4.0",
  "0.5.0",
  "0.6.0",
  "0.7.0",
  "0.8.0",
  "0.8.0-561ac6f9",
  "0.9.0",
  "0.9.0-36ef486e",
];

export const surfaces: readonly Surface[] = releases
  .map((release) => new URL(`../testdata/${release}/surface.json`, import.meta.url))
  .filter((file) => existsSync(file))
  .map((file) => JSON.parse(readFileSync(file, "utf8")));

/** What any release had in a list. */
export function ever(list: (surface: Surface) => readonly string[] | undefined): string[] {
  return [...new Set(surfaces.flatMap((surface) => list(surface) ?? []))];
}

/** Each command with the flags that it ever had, each kind of name with its names, or each schema with its fields. */
export function everIn(table: "commands" | "names" | "fields"): [string, string[]][] {
  return ever((surface) => Object.keys(surface[table] ?? {})).map((key) => [
    key,
    ever((surface) => surface[table]?.[key]),
  ]);
}

/** What of `then` is not in `now`. */
export function missing(then: readonly string[], now: readonly string[]): string[] {
  return then.filter((name) => !now.includes(name));
}

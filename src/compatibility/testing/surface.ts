import { readFileSync } from "node:fs";

export interface Surface {
  /** By entry point and name, what `typeof` says. */
  readonly exports: Record<string, Record<string, string>>;
  readonly commands: Record<string, string[]>;
  readonly names: Record<string, string[]>;
  readonly suites: string[];
  readonly studies: string[];
  readonly defaults: object;
  /** Of the key-value store's JSON gateway. */
  readonly routes: string[];
}

export const surface: Surface = JSON.parse(
  readFileSync(new URL("../testdata/0.1.0/surface.json", import.meta.url), "utf8"),
);

/** What of `then` is not in `now`. */
export function missing(then: readonly string[], now: readonly string[]): string[] {
  return then.filter((name) => !now.includes(name));
}

/**
 * Lets a file of unit tests leave its costly cases, and those that need more than Node, to the system tests. There,
 * `thorough.simulated.test.ts` of its top folder runs the whole file. So a test stays beside its subject and fixtures.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { beforeEach, describe, expect, it, vi } from "vitest";
import "./seed.ts";

const isThorough = expect.getState().testPath?.endsWith("/thorough.simulated.test.ts") === true;

const omit = (): void => {};

/** Like `it`, for a test that is no unit test. */
export const systemTest = isThorough ? it : Object.assign(omit, { each: () => omit });

/** All `cases` in the system tests, and the first of every `step` in the unit tests. */
export function oneIn<Case>(step: number, cases: readonly Case[]): Case[] {
  return cases.filter((_, i) => isThorough || i % step === 0);
}

/** How many random cases to draw: `all` in the system tests, and a quarter in the unit tests. */
export function draws(all: number): number {
  return isThorough ? all : Math.ceil(all / 4);
}

/** Declares the tests of every file that imports this one, in and below the folder of the module at `url`. */
export function describeThoroughly(url: string): void {
  beforeEach(() => void vi.restoreAllMocks().unstubAllEnvs());
  const folder = fileURLToPath(new URL(".", url));
  for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" }).sort()) {
    const file = join(folder, name);
    const isUnit = /(?<!\.simulated|\.real)\.test\.ts$/.test(name);
    if (isUnit && /from ".*\/thorough\.ts"/.test(readFileSync(file, "utf8")))
      describe(name, () => import(file));
  }
}

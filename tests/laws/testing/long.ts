/** The long forms of the laws are two files, since one file would be too long for a shard of the full tier. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe } from "vitest";

const folder = fileURLToPath(new URL("..", import.meta.url));
const OF_RUNS = /^(fault-names|overlaps|sabotage)/;

type Subject = "checkers and faults" | "others";

/** The files of the laws on checkers and faults, or those of all other laws. */
export function lawsOn(subject: Subject): string[] {
  return readdirSync(folder)
    .filter((name) => name.endsWith(".simulated.test.ts") && !name.startsWith("long"))
    .filter((name) => OF_RUNS.test(name) === (subject !== "others"))
    .sort();
}

export function describeLaws(subject: Subject): void {
  for (const name of lawsOn(subject)) describe(name, () => import(join(folder, name)));
}

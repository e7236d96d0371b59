/** The long forms of the laws are two files, since one file would be too long for a shard of the full tier. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe } from "vitest";

const folder = fileURLToPath(new URL("..", import.meta.url));
const OF_RUNS = /^(fault-names|overlaps|sabotage)/;

/** Declares the tests of the laws on checkers and faults, or those of all other laws. */
export function describeLaws(subject: "checkers and faults" | "others"): void {
  for (const name of readdirSync(folder).sort()) {
    const isLaw = name.endsWith(".simulated.test.ts") && !name.startsWith("long");
    if (isLaw && OF_RUNS.test(name) === (subject !== "others"))
      describe(name, () => import(join(folder, name)));
  }
}

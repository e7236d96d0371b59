/** Runs every law of this folder with its larger number of cases. */
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { describe } from "vitest";

const folder = fileURLToPath(new URL(".", import.meta.url));

for (const name of readdirSync(folder).sort())
  if (name.endsWith(".simulated.test.ts") && name !== "long.simulated.test.ts")
    describe(name, () => import(join(folder, name)));

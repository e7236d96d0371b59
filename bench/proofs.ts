/**
 * Checks that each reported mistake of the test store fails its script of store-mistakes/proofs.yaml, and that the store
 * passes that script without it:
 *
 *   npm run bench -- proofs [PATTERN]
 */
import { cpSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parse } from "yaml";
import type { PlanInput } from "../core/plan.ts";
import { loadProject } from "../src/project/load.ts";
import { runInMemory } from "../src/run/stored-run.ts";
import { plant } from "../src/verdicts/testing/styled.ts";
import { heldOut } from "./store-mistakes/held-out.ts";
import { type ReportedMistake, reported } from "./store-mistakes/reported.ts";

const scripts: { readonly [name: string]: PlanInput["script"] } = parse(
  readFileSync("bench/store-mistakes/proofs.yaml", "utf8"),
);
const home = mkdtempSync(join(tmpdir(), "faultline-bench-"));

async function validityOf({ name, system, options, nodes = 3, edits }: ReportedMistake): Promise<string> {
  const folder = mkdtempSync(join(home, "store-"));
  cpSync("src/verdicts/testdata/styled", folder, { recursive: true });
  plant(folder, edits);
  const project = await loadProject({ configFile: join(folder, "faultline.config.mjs") });
  const plan = { system, [system]: options, nodes, seed: 1, script: scripts[name] };
  return (await runInMemory(plan, project)).result.validity;
}

try {
  for (const mistake of [...reported, ...heldOut].filter(({ name }) => name.match(process.argv[2] ?? ""))) {
    const [planted, right] = [await validityOf(mistake), await validityOf({ ...mistake, edits: [] })];
    console.log(`${mistake.name}: ${planted}, and ${right} without it`);
    if (planted !== "invalid" || right !== "valid") process.exitCode = 1;
  }
} finally {
  rmSync(home, { recursive: true });
}

/**
 * Checks that each reported mistake of the test store fails its script of store-mistakes/proofs.yaml, and that the store
 * passes that script without it:
 *
 *   npm run bench -- proofs [PATTERN]
 */
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import type { PlanInput } from "../core/plan.ts";
import { runInMemory } from "../src/run/stored-run.ts";
import { copiedProject } from "./copied-project.ts";
import { heldOut } from "./store-mistakes/held-out.ts";
import { type ReportedMistake, reported } from "./store-mistakes/reported.ts";

const scripts: { readonly [name: string]: PlanInput["script"] } = parse(
  readFileSync("bench/store-mistakes/proofs.yaml", "utf8"),
);

async function validityOf({ name, system, options, nodes = 3, edits }: ReportedMistake): Promise<string> {
  const project = await copiedProject("styled", edits);
  const plan = { system, [system]: options, nodes, seed: 1, script: scripts[name] };
  return (await runInMemory(plan, project)).result.validity;
}

for (const mistake of [...reported, ...heldOut].filter(({ name }) => name.match(process.argv[2] ?? ""))) {
  const [planted, right] = [await validityOf(mistake), await validityOf({ ...mistake, edits: [] })];
  console.log(`${mistake.name}: ${planted}, and ${right} without it`);
  if (planted !== "invalid" || right !== "valid") process.exitCode = 1;
}

/**
 * Checks that each mistake of the test stores, and each partial fix, fails its hand-written script in store-mistakes/, and
 * that the correct store passes that script:
 *
 *   npm run bench -- proofs [PATTERN]
 */
import { readFileSync } from "node:fs";
import { parse } from "yaml";
import type { PlanInput } from "../../core/plan.ts";
import { runInMemory } from "../../src/run/stored-run.ts";
import type { Edit } from "../../tests/verdicts/testing/styled.ts";
import { copiedProject } from "../shared/copied-project.ts";
import { beyondRaft } from "../shared/store-mistakes/beyond-raft.ts";
import { beyondRaftHeldOut } from "../shared/store-mistakes/beyond-raft-held-out.ts";
import { blindFixes } from "../shared/store-mistakes/blind-fixes.ts";
import { heldOut } from "../shared/store-mistakes/held-out.ts";
import { races } from "../shared/store-mistakes/races.ts";
import { reported } from "../shared/store-mistakes/reported.ts";
import { unseen } from "../shared/store-mistakes/unseen.ts";
import { unseenFixes } from "../shared/store-mistakes/unseen-fixes.ts";

interface Proof {
  readonly name: string;
  /** The project in tests/verdicts/testdata. */
  readonly folder: string;
  readonly edits: readonly Edit[];
  /** The edits of each store that must pass the plan. By default that is the store without edits. */
  readonly passing?: readonly (readonly Edit[])[];
  readonly plan: PlanInput;
}

const read = <T>(file: string): { readonly [name: string]: T } =>
  parse(readFileSync(`bench/shared/store-mistakes/${file}.yaml`, "utf8"));
const scripts = {
  ...read<PlanInput["script"]>("proofs"),
  ...read<PlanInput["script"]>("blind-fixes-proofs"),
};
const plans = {
  ...read<PlanInput>("races-proofs"),
  ...read<PlanInput>("unseen-proofs"),
  ...read<PlanInput>("beyond-raft-proofs"),
  ...read<PlanInput>("beyond-raft-held-out-proofs"),
};

const proofs: readonly Proof[] = [
  ...[...reported, ...heldOut].map(({ name, system, options, nodes = 3, edits }) => ({
    name,
    folder: "styled",
    edits,
    plan: { system, [system]: options, nodes, script: scripts[name] },
  })),
  ...Object.entries({ beyond: beyondRaft, "beyond-held-out": beyondRaftHeldOut }).flatMap(
    ([group, mistakes]) =>
      mistakes.map(({ name, system, nodes, edits }) => ({
        name: `${group}/${name}`,
        folder: "beyond-raft",
        edits,
        plan: { system, ...(nodes && { nodes }), ...plans[name] },
      })),
  ),
  ...unseen.flatMap(({ name, folder, system, options = {}, nodes, edits }) => {
    const partial = unseenFixes.find((bug) => bug.name === name)?.fixes.filter(({ isFull }) => !isFull) ?? [];
    return [
      { key: name, more: [] },
      ...partial.map((fix) => ({ key: `${name}/${fix.name}`, more: fix.edits })),
    ].map(({ key, more }) => ({
      name: `unseen/${key}`,
      folder,
      edits: [...edits, ...more],
      plan: { system, [system]: options, ...(nodes && { nodes }), ...plans[key] },
    }));
  }),
  ...races.map(({ name, folder, system, groundwork, mistake, delay }) => ({
    name: `races/${name}`,
    folder,
    edits: [...groundwork, ...mistake, delay],
    passing: [[...groundwork, delay]],
    plan: { system, ...plans[name] },
  })),
  ...blindFixes.flatMap(({ name, folder, system, workload, edits, fixes }) => [
    {
      name: `symptom/${name}`,
      folder,
      edits,
      passing: fixes.map((fix) => [...edits, ...fix.edits]),
      plan: { system, workload, script: scripts[name] },
    },
    ...fixes
      .filter(({ isFull }) => !isFull)
      .map((fix) => ({
        name: `partial/${name}/${fix.name}`,
        folder,
        edits: [...edits, ...fix.edits],
        plan: { system, workload, script: scripts[`${name}/${fix.name}`] },
      })),
  ]),
];

async function validityOf({ folder, plan }: Proof, edits: readonly Edit[]): Promise<string> {
  return (await runInMemory({ seed: 1, ...plan }, await copiedProject(folder, edits))).result.validity;
}

for (const proof of proofs.filter(({ name }) => name.match(process.argv[2] ?? ""))) {
  const planted = await validityOf(proof, proof.edits);
  const others: string[] = [];
  for (const edits of proof.passing ?? [[]]) others.push(await validityOf(proof, edits));
  console.log(`${proof.name}: ${planted}, and ${others.join(", ")} without it`);
  if (planted !== "invalid" || others.some((each) => each !== "valid")) process.exitCode = 1;
}

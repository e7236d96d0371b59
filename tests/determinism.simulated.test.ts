/** The same seed gives the same bytes in processes that differ in their heap and in what they ran before. */
import { execFile, execFileSync } from "node:child_process";
import { promisify } from "node:util";
import { beforeAll, expect, it } from "vitest";
import { V8_FLAGS } from "../src/cli/testing/main.ts";

const INDEX = JSON.stringify(new URL("../dist/src/index.js", import.meta.url));
const NAMES = `import { workloads } from ${INDEX}; for (const { name } of workloads) console.log(name);`;
const listed = execFileSync(process.execPath, ["--input-type=module", "-e", NAMES], { encoding: "utf8" });
const names = [...new Set(listed.trim().split("\n"))];

const SHORT = { duration: 3, faultInterval: 1 };
const PLANS = [
  { seed: 1, duration: 10 },
  { seed: 2, ...SHORT },
  { seed: 3, ...SHORT },
];

/** Prints a line for each run: its workload, its seed, and a hash of all that a run directory would hold. */
const PROGRAM = `
import { createHash } from "node:crypto";
import { assemble, resolvePlan, run } from ${INDEX};
for (const workload of process.argv.slice(1))
  for (const given of ${JSON.stringify(PLANS)}) {
    const hash = createHash("sha256");
    const record = (value) => hash.update(JSON.stringify(value));
    const plan = resolvePlan({ workload, swarm: true, ...given });
    const { trace, messages, result } = await run(assemble(plan), { record, messages: true });
    // Such a run ends its load early, and says so.
    if (result.outOfMemory) throw new Error(workload + ": " + result.outOfMemory.reason);
    // A small heap keeps only the last messages of a long run.
    for (const value of [...trace, ...messages.slice(-10_000), result]) record(value);
    console.log(workload, given.seed, hash.digest("hex"));
  }`;

async function hashes(heap: number, order: readonly string[]): Promise<string[]> {
  const words = [...V8_FLAGS, `--max-old-space-size=${heap}`, "--input-type=module", "-e", PROGRAM, ...order];
  return (await promisify(execFile)(process.execPath, words)).stdout.split("\n");
}

let small: string[];
let large: string[];
beforeAll(async () => {
  [small, large] = await Promise.all([hashes(128, names), hashes(512, names.toReversed())]);
}, 1_200_000);

it.each(names)("the same seed gives the same bytes of %s", (name) => {
  const of = (lines: string[]) => lines.filter((line) => line.startsWith(`${name} `));
  expect(of(small)).toHaveLength(PLANS.length);
  expect(of(small)).toEqual(of(large));
});

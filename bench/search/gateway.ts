/**
 * Hunts blind for each reported mistake of examples/gateway, with the definition that `init` writes and no property:
 *
 *   npm run bench -- gateway [PATTERN] [--seed 1] [--trials 200]
 *
 * Prints the CPU time of each hunt, servers included, and whether its finding shows the cause. Then the right form runs
 * that many trials. PATTERN selects among the names of the mistakes and `right`. Needs Debian's libraries for Go.
 */
import { spawnSync } from "node:child_process";
import { chmodSync, cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { buildGo } from "../../src/project/testing/languages.ts";
import { type Edit, edit, FIX, MISTAKES, REPLICAS } from "../../tests/verdicts/testing/gateway.ts";

const LIMIT_SECONDS = 60;
/** With a number of trials and no budget, a hunt is the same on a busy machine. From this many, it also explores. */
const MOST_TRIALS = 100;
/** The right form gets several hunts of so many trials, since the first trials of each are the hardest. */
const EACH = 50;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { seed: { type: "string", default: "1" }, trials: { type: "string", default: "200" } },
});
const selected = new RegExp(positionals[0] ?? "");
const home = mkdtempSync(join(tmpdir(), "faultline-bench-"));
const original = join(home, "gateway");

function faultline(cwd: string, words: string): { status: number | null; output: string; seconds: number } {
  const command = `time node ${resolve("dist/src/cli/main.js")} ${words} 2>&1`;
  const env = { ...process.env, NO_COLOR: "1", TIMEFORMAT: "%U %S" };
  const { status, stdout, stderr } = spawnSync("bash", ["-c", command], { cwd, env, encoding: "utf8" });
  return { status, output: stdout, seconds: stderr.split(" ").reduce((sum, each) => sum + Number(each), 0) };
}

function hunt(name: string, edits: readonly Edit[], flags: string): ReturnType<typeof faultline> {
  const cwd = join(home, name);
  cpSync(original, cwd, { recursive: true });
  edit(cwd, edits);
  buildGo(cwd, "faultline-app");
  return faultline(cwd, `hunt --seed ${values.seed} --no-corpus --shrink-budget 0 ${flags}`);
}

function print(name: string, isRight: boolean, result: string, output: string): void {
  console.log(`${name}: ${result}`);
  if (isRight) return;
  console.log(output);
  process.exitCode = 1;
}

try {
  chmodSync(home, 0o755);
  mkdirSync(join(home, "node_modules"));
  symlinkSync(resolve(), join(home, "node_modules/faultline"));
  cpSync("examples/gateway", original, { recursive: true });
  faultline(original, "init");
  edit(original, [...REPLICAS, ...FIX]);

  for (const [name, { edits, cause }] of Object.entries(MISTAKES)) {
    if (!selected.test(name)) continue;
    const { status, output, seconds } = hunt(name, edits, `--jobs 1 --trials ${MOST_TRIALS}`);
    const isTold = cause.test(output);
    const result = status === 1 ? `found, ${isTold ? "with" : "WITHOUT"} its cause` : "NOT FOUND";
    const isRight = status === 1 && isTold && seconds <= LIMIT_SECONDS;
    print(name, isRight, `${result}, ${seconds.toFixed(1)} CPU-seconds`, output);
  }
  for (let i = 0; selected.test("right") && i * EACH < Number(values.trials); i++) {
    const seed = Number(values.seed) + i;
    const { status, output } = hunt("right", [], `--jobs 1 --trials ${EACH} --seed ${seed}`);
    print(
      "right",
      status === 0,
      `exit ${status} with seed ${seed}, ${/^(VALID|INVALID|UNKNOWN) .*/m.exec(output)?.[0]}`,
      output,
    );
  }
} finally {
  rmSync(home, { recursive: true });
}

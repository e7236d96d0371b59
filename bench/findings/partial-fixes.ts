/**
 * Whether `repro` tells a partial fix from a full one:
 *
 *   npm run bench -- partial-fixes [PATTERN] [--against CHECKOUT] [--findings FOLDER] [-- FLAGS OF REPRO]
 *
 * It finds each mistake with `hunt`, and asks `repro` about each of its fixes. `repro` has to exit with 1 after a partial
 * fix, and with 0 after a full fix. PATTERN chooses among the names "MISTAKE: FIX". The names that begin with "blind/"
 * or "unseen/" belong to fixes whose author did not know how `repro` searches. `repro` is tuned on the former.
 *
 * CHECKOUT is an earlier build, which is measured too. Both builds get the finding of the earlier build, unless only this
 * build finds the mistake. FOLDER keeps the findings for the next time.
 */
import { spawnSync } from "node:child_process";
import { cpSync, existsSync, readdirSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { median } from "../../core/statistics.ts";
import { SUBJECTS, type Subject } from "../../tests/verdicts/testing/partial-fixes.ts";
import { copiedFolder, scratchFolder } from "../shared/copied-project.ts";
import { blindFixes, type FixedBug } from "../shared/store-mistakes/blind-fixes.ts";
import { unseenFixes } from "../shared/store-mistakes/unseen-fixes.ts";

const FIXED_BUGS: readonly FixedBug[] = Object.entries({ blind: blindFixes, unseen: unseenFixes }).flatMap(
  ([group, bugs]) => bugs.map((bug) => ({ ...bug, name: `${group}/${bug.name}` })),
);
const HUNT = "hunt --plan hunted.json --seed 1 --trials 400 --shrink-budget 60".split(" ");

const end = process.argv.includes("--") ? process.argv.indexOf("--") : Infinity;
const { values, positionals } = parseArgs({
  args: process.argv.slice(2, end),
  allowPositionals: true,
  options: { against: { type: "string" }, findings: { type: "string", default: scratchFolder() } },
});
const builds = [...(values.against === undefined ? [] : [values.against]), "."];
const pattern = new RegExp(positionals[0] ?? "");

function subjectOf({ name, folder, system, workload, edits, fixes }: FixedBug): Subject {
  const editsOf = (isFull: boolean): Subject["partial"] =>
    Object.fromEntries(
      fixes.flatMap((fix) => (fix.isFull === isFull ? [[fix.name, [...edits, ...fix.edits]]] : [])),
    );
  return {
    name,
    folder,
    plan: { system, workload },
    mistake: edits,
    partial: editsOf(false),
    full: editsOf(true),
  };
}

interface Ended {
  readonly code: number | null;
  readonly cpuSeconds: number;
  readonly output: string;
}

function faultline(build: string, args: readonly string[], cwd: string): Ended {
  const command = [process.execPath, resolve(build, "dist/src/cli/main.js"), ...args, "--jobs", "1"];
  const timed = ["-c", 'TIMEFORMAT="%U %S"; time "$@"', "bash", ...command];
  const { status, stdout, stderr } = spawnSync("bash", timed, { cwd, encoding: "utf8" });
  const [user, system] = stderr.trim().split(/\s/).slice(-2);
  const output = (stdout || stderr).trimEnd().replace(/^/gm, "      ");
  return { code: status, cpuSeconds: Number(user) + Number(system), output };
}

/** The file of the mistake's finding. Undefined if no build finds the mistake. */
function findingOf({ name, folder, plan, mistake }: Subject): string | undefined {
  const kept = join(values.findings, name);
  for (const build of builds) {
    if (existsSync(kept)) break;
    const project = copiedFolder(folder, mistake);
    writeFileSync(join(project, "hunted.json"), JSON.stringify(plan));
    const { code, cpuSeconds, output } = faultline(build, HUNT, project);
    console.log(`${name}: the hunt of ${build} took ${cpuSeconds.toFixed(0)} CPU-seconds\n${output}`);
    if (code === 1) cpSync(join(project, "store/findings"), kept, { recursive: true });
  }
  return existsSync(kept) ? readdirSync(kept).find((file) => file.endsWith(".json")) : undefined;
}

const results: (Ended & { readonly build: string; readonly isFull: boolean; readonly isRight: boolean })[] =
  [];
for (const subject of [...SUBJECTS, ...FIXED_BUGS.map(subjectOf)]) {
  const { name, folder, partial, full = { "the full fix": [] } } = subject;
  const fixes = Object.entries({ ...partial, ...full }).filter(([fix]) => pattern.test(`${name}: ${fix}`));
  if (fixes.length === 0) continue;
  const file = findingOf(subject);
  if (file === undefined) {
    console.log(`NOT FOUND: ${name}, so its fixes are not counted`);
    process.exitCode = 1;
    continue;
  }
  for (const [fix, edits] of fixes)
    for (const build of builds) {
      // In a store of its own, no fix profits from the script that an earlier one has left.
      const project = copiedFolder(folder, edits);
      cpSync(join(values.findings, name, file), join(project, "store/findings", file));
      const args = ["repro", file.replace(".json", ""), ...process.argv.slice(end + 1)];
      const ended = faultline(build, args, project);
      const isFull = fix in full;
      const isRight = ended.code === (isFull ? 0 : 1);
      results.push({ ...ended, build, isFull, isRight });
      if (!isRight && build === ".") process.exitCode = 1;
      const cost = `${ended.cpuSeconds.toFixed(0)} CPU-seconds`;
      console.log(`${isRight ? "right" : "WRONG"}  ${name}: ${fix}  ${build}  ${cost}\n${ended.output}`);
    }
}

for (const build of builds)
  for (const isFull of [false, true]) {
    const own = results.filter((each) => each.build === build && each.isFull === isFull);
    if (own.length === 0) continue;
    const right = `${own.filter(({ isRight }) => isRight).length} of ${own.length}`;
    const cost = `the median is ${median(own.map(({ cpuSeconds }) => cpuSeconds)).toFixed(0)} CPU-seconds`;
    console.log(`${build}: ${right} ${isFull ? "full fixes pass" : "partial fixes are exposed"}; ${cost}`);
  }

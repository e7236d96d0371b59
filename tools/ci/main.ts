/**
 * The part of `.ci/run` that reads the table of costs: `main.ts select|review RESULTS ARGUMENTS...`. They exchange files
 * in the folder RESULTS, and ARGUMENTS are those of `.ci/run`.
 */
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join, normalize } from "node:path";
import { type Check, checksIn, DOWNLOADS, formatCosts, laneOf, parseCosts, rowOf, TABLE } from "./costs.ts";
import { type ChangedSince, cpuMinutes, gate, isAffected, minutes, shards } from "./tiers.ts";

/** A check that costs less may double by noise. */
const MIN_NOTABLE_CPU_SECONDS = 10;

const [command, results = "", ...words] = process.argv.slice(2);

const linesIn = (file: string): string[] =>
  readFileSync(join(results, file), "utf8").split("\n").filter(Boolean);

function writeLines(file: string, lines: readonly string[]): void {
  writeFileSync(join(results, file), lines.map((line) => `${line}\n`).join(""));
}

function git(...args: readonly string[]): string | undefined {
  const { status, stdout } = spawnSync("git", args, { encoding: "utf8" });
  return status === 0 ? stdout.trim() : undefined;
}

const changes = new Map<string, readonly string[] | undefined>();
const changedSince: ChangedSince = (commit) => {
  if (!changes.has(commit))
    changes.set(commit, git("diff", "--name-only", "--no-renames", commit, "--")?.split("\n"));
  return changes.get(commit);
};

function allChecks(text: string = readFileSync(TABLE, "utf8")): Check[] {
  const table = parseCosts(text);
  return checksIn(".").map((name) => rowOf(name, table));
}

/** Shards follow the committed table, since each of them rewrites the one in the work tree. */
function shard(checks: readonly Check[], which: string): Check[] {
  const [, index = 0, count = 0] = /^(\d{1,3})\/(\d{1,3})$/.exec(which)?.map(Number) ?? [];
  if (index < 1 || index > count) throw new Error(`"${which}" is no shard: write K/N, such as --full 2/4`);
  const part = shards(allChecks(git("show", `HEAD:${TABLE}`) ?? ""), count)[index - 1] ?? [];
  return part.map(({ name }) => rowOf(name, checks));
}

function named(checks: readonly Check[], word: string): Check[] {
  const found = checks.filter(({ name }) => name.startsWith(normalize(word)));
  if (found.length === 0) throw new Error(`no check begins with "${word}": see the names in ${TABLE}`);
  return found;
}

function asked(checks: readonly Check[]): Check[] {
  if (words.length === 0) return gate(checks, changedSince);
  if (words[0] === "--full") return shard(checks, words.slice(1).join(" ") || "1/1");
  return [...new Set(words.flatMap((word) => named(checks, word)))];
}

/** Lists the checks to run, each after its lane, and what they need installed. */
function select(): void {
  const checks = asked(allChecks());
  writeLines(
    "selected",
    checks.map((check) => `${laneOf(check)}\t${check.name}`),
  );
  writeLines(
    "downloads",
    DOWNLOADS.filter((each) => checks.some(({ needs }) => needs.includes(each))),
  );
  writeLines("commit", [git("rev-parse", "--short=8", "HEAD") ?? ""]);
  console.log(`=== ${checks.length} checks, which take about ${Math.ceil(minutes(checks))} min on two cores`);
}

function printLeftOut(checks: readonly Check[]): void {
  const cost = `${checks.length} files, ${Math.round(cpuMinutes(checks))} CPU-minutes`;
  console.log(
    `=== left to .ci/run --full: ${cost}. A * marks a folder that has changed since the file passed`,
  );
  for (const check of checks) console.log(`${isAffected(check, changedSince) ? "*" : " "} ${check.name}`);
}

/** Fails unless each selected check has passed. The gate says what it left out, and any other run records its costs. */
function review(): void {
  const checks = allChecks();
  const selected = linesIn("selected").map((line) => line.slice(line.indexOf("\t") + 1));
  const [passed, [passedAt]] = [linesIn("passed"), linesIn("commit")];
  const times = linesIn("times").map((line) => line.split("\t"));
  if (words.length === 0) printLeftOut(checks.filter(({ name }) => !selected.includes(name)));
  const measured = checks.map((check): Check => {
    const [wall, cpu] = times.find(([, , name]) => name === check.name) ?? [];
    if (cpu === undefined || !passed.includes(check.name)) return check;
    if (check.passedAt !== undefined && Number(cpu) > Math.max(2 * check.cpuSeconds, MIN_NOTABLE_CPU_SECONDS))
      console.log(`SLOWER: ${check.name} took ${cpu} CPU-seconds, and its record is ${check.cpuSeconds}`);
    return { ...check, cpuSeconds: Number(cpu), wallSeconds: Number(wall), passedAt };
  });
  if (words.length > 0) {
    writeFileSync(TABLE, formatCosts(measured));
    console.log(`=== the costs of what passed are in ${TABLE}`);
  }
  const others = selected.filter((name) => !passed.includes(name));
  if (others.length > 0) throw new Error(`to repeat what did not pass: .ci/run ${others.join(" ")}`);
}

try {
  (command === "select" ? select : review)();
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = 254;
}

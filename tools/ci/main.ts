/**
 * The part of `.ci/run` that reads the table of costs. `select RESULTS ARGUMENTS...` and `review RESULTS ARGUMENTS...` come
 * before and after the checks: they exchange files in the folder RESULTS, and ARGUMENTS are those of `.ci/run`.
 * `--list ARGUMENTS...` and `--status [N]` are the options of `.ci/run` that run no check.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join, normalize } from "node:path";
import { changeIn } from "./change.ts";
import { type Check, checksIn, DOWNLOADS, formatCosts, laneOf, parseCosts, rowOf, TABLE } from "./costs.ts";
import { Git } from "./git.ts";
import { passedOn, recordResults } from "./passes.ts";
import { affected, cpuMinutes, full, gate, isInRealTime, minutes, SHARDS, shards } from "./tiers.ts";

/** A check that costs less may double by noise. */
const MIN_NOTABLE_CPU_SECONDS = 10;
const INCOMPLETE = 1;
const USAGE_ERROR = 254;

const git = new Git(".");

interface Selection {
  readonly checks: readonly Check[];
  /** For the gate, the lines that say what it has added and left out. */
  readonly account: readonly string[];
}

const namesOf = (checks: readonly Check[]): string[] => checks.map(({ name }) => name);

function linesIn(folder: string, file: string): string[] {
  return readFileSync(join(folder, file), "utf8").split("\n").filter(Boolean);
}

function writeLines(folder: string, file: string, lines: readonly string[]): void {
  writeFileSync(join(folder, file), lines.map((line) => `${line}\n`).join(""));
}

function allChecks(text: string = readFileSync(TABLE, "utf8")): Check[] {
  const table = parseCosts(text);
  return checksIn(".").map((name) => rowOf(name, table));
}

/** Shards follow the committed table, since a run of single files between two sittings rewrites the one in the work tree. */
function allShards(count: number): Check[][] {
  return shards(full(allChecks(git.head && git.ask("show", `HEAD:${TABLE}`))), count);
}

function shard(checks: readonly Check[], which: string): Check[] {
  const [, index = 0, count = 0] = /^(\d{1,3})\/(\d{1,3})$/.exec(which)?.map(Number) ?? [];
  if (index < 1 || index > count)
    throw new Error(`"${which}" is no shard: write K/N, such as --full 2/${SHARDS}`);
  return namesOf(allShards(count)[index - 1] ?? []).map((name) => rowOf(name, checks));
}

function named(checks: readonly Check[], word: string): Check[] {
  const found = checks.filter(({ name }) => name.startsWith(normalize(word)));
  if (found.length === 0) throw new Error(`no check begins with "${word}": see the names in ${TABLE}`);
  return found;
}

function gateSelection(all: readonly Check[]): Selection {
  const change = changeIn(git, process.env.CI_BASE);
  const wanted = change === undefined ? [] : affected(all, change);
  const checks = gate(all, wanted);
  const added = wanted.filter((check) => checks.includes(check));
  const unfit = wanted.filter((check) => !checks.includes(check));
  const others = full(all).filter((check) => !checks.includes(check));
  const listed = (part: readonly Check[]): string[] => namesOf(part).map((name) => `    ${name}`);
  const ofChange =
    change === undefined
      ? [
          "=== base: none, since this copy has no earlier commit. The gate cannot see the change, and adds no test.",
        ]
      : [
          `=== base: ${change.base}. CI_BASE=COMMIT names another base.`,
          `=== changed files: ${change.paths.length}. Test files of the full tier that they affect: ${wanted.length}.`,
          `=== affected, and added to the gate: ${added.length}`,
          ...listed(added),
          `=== affected, but left to the full tier for their time or downloads: ${unfit.length}`,
          ...listed(unfit),
        ];
  const cost = `${others.length} files, ${Math.round(cpuMinutes(others))} CPU-minutes`;
  return { checks, account: [...ofChange, `=== left to .ci/run --full in all: ${cost}`] };
}

/** Leaves out the files that need what CI_WITHOUT names, for a machine that cannot run them. */
function withoutNeed(checks: readonly Check[], need: string = process.env.CI_WITHOUT ?? ""): Selection {
  const left = checks.filter(({ needs }) => needs.includes(need));
  return {
    checks: checks.filter((check) => !left.includes(check)),
    account: namesOf(left).map((name) => `=== left out, since CI_WITHOUT is ${need}: ${name}`),
  };
}

function selection(words: readonly string[]): Selection {
  const all = allChecks();
  if (words.length === 0) return gateSelection(all);
  if (words[0] === "--full") return withoutNeed(shard(all, words.slice(1).join(" ") || "1/1"));
  return { checks: [...new Set(words.flatMap((word) => named(all, word)))], account: [] };
}

function announce({ checks, account }: Selection): void {
  const time = `about ${Math.round(minutes(checks))} min on two cores, with the installation`;
  console.log([...account, `=== ${checks.length} checks, which take ${time}`].join("\n"));
}

function list(words: readonly string[]): void {
  const selected = selection(words);
  console.log(namesOf(selected.checks).join("\n"));
  announce(selected);
}

/** Lists the checks to run, each after its lane, and what they need installed. */
function select([results = "", ...words]: readonly string[]): void {
  const { checks, account } = selection(words);
  writeLines(
    results,
    "selected",
    checks.map((check) => `${laneOf(check)}\t${check.name}`),
  );
  writeLines(
    results,
    "downloads",
    DOWNLOADS.filter((each) => checks.some(({ needs }) => needs.includes(each))),
  );
  writeLines(results, "commit", [git.exactCommit ?? ""]);
  writeLines(results, "account", account);
  announce({ checks, account });
}

/** The table, with the costs of the checks that have passed. */
function measured(results: string, passed: readonly string[]): Check[] {
  const times = linesIn(results, "times").map((line) => line.split("\t"));
  return allChecks().map((check): Check => {
    const [wall, cpu] = times.find(([, , name]) => name === check.name) ?? [];
    if (cpu === undefined || !passed.includes(check.name)) return check;
    if (check.wallSeconds > 0 && Number(cpu) > Math.max(2 * check.cpuSeconds, MIN_NOTABLE_CPU_SECONDS))
      console.log(`SLOWER: ${check.name} took ${cpu} CPU-seconds, and its record is ${check.cpuSeconds}`);
    return { ...check, cpuSeconds: Number(cpu), wallSeconds: Number(wall) };
  });
}

/** Records the results, and fails unless each selected check has passed. A run of named checks also records their costs. */
function review([results = "", ...words]: readonly string[]): void {
  const selected = linesIn(results, "selected").map((line) => line.slice(line.indexOf("\t") + 1));
  const [passed, [commit]] = [linesIn(results, "passed"), linesIn(results, "commit")];
  for (const line of linesIn(results, "account")) console.log(line);
  const table = measured(results, passed);
  if (words.length > 0 && words[0] !== "--full") {
    writeFileSync(TABLE, formatCosts(table));
    console.log(`=== the costs of what passed are in ${TABLE}`);
  }
  if (commit !== undefined && commit === git.exactCommit) {
    recordResults(git, commit, selected, passed);
    console.log(`=== the results are recorded for commit ${commit.slice(0, 8)}: see .ci/run --status`);
  } else console.log("=== the results count for no commit, since the files were not exactly those of one");
  const others = selected.filter((name) => !passed.includes(name));
  if (others.length > 0) throw new Error(`to repeat what did not pass: .ci/run ${others.join(" ")}`);
}

/** Prints which shards have passed on HEAD, and fails unless all have. */
function status(words: readonly string[]): void {
  const count = words.join(" ") || String(SHARDS);
  if (!/^[1-9]\d{0,2}$/.test(count))
    throw new Error(`"${count}" is no number of shards: write --status ${SHARDS}`);
  const commit = git.exactCommit;
  if (commit === undefined)
    throw new Error(
      "passes count for a commit, but these files are not those of one: commit or stash your changes",
    );
  const passed = passedOn(git, commit);
  const parts = allShards(Number(count));
  const isOpen = ({ name }: Check): boolean => !passed.has(name);
  for (const [i, part] of parts.entries()) {
    const open = part.filter(isOpen).length;
    const kind = part.every(isInRealTime) ? " in real time" : "";
    const remedy = `.ci/run --full ${i + 1}/${count} takes about ${Math.round(minutes(part))} min`;
    const state =
      open === 0
        ? `passed: ${part.length} checks${kind}`
        : `open: ${open} of ${part.length} checks${kind} have not passed; ${remedy}`;
    console.log(`${i + 1}/${count}  ${state}`);
  }
  const isComplete = !parts.flat().some(isOpen);
  console.log(`The full tier has ${isComplete ? "" : "not "}passed on commit ${commit.slice(0, 8)}.`);
  if (!isComplete) process.exitCode = INCOMPLETE;
}

const COMMANDS: Record<string, (words: readonly string[]) => void> = {
  select,
  review,
  "--list": list,
  "--status": status,
};

try {
  const [command = "", ...words] = process.argv.slice(2);
  const run = COMMANDS[command];
  if (run === undefined) throw new Error(`"${command}" is none of ${Object.keys(COMMANDS).join(", ")}`);
  run(words);
} catch (error) {
  console.error((error as Error).message);
  process.exitCode = USAGE_ERROR;
}

/** `faultline zoo`: every planted bug hunted from several starts, and a score that says how far the tester can be trusted. */

import { closeSync, openSync, writeFileSync } from "node:fs";
import { stdout } from "node:process";
import { Command } from "commander";
import pc from "picocolors";
import Tinypool from "tinypool";
import { program } from "../../cluster/installation.ts";
import { hashLabel } from "../../core/runtime/random.ts";
import { UsageError } from "../../core/usage-error.ts";
import { equivalentMutants, type PlantedBug, plantedBugs } from "../../systems/raftkv/bugs/catalogue.ts";
import type { Quarry } from "../campaign/zoo/hunt.ts";
import {
  type Control,
  control,
  type Row,
  row,
  type Score,
  score,
  validRuns,
} from "../campaign/zoo/matrix.ts";
import { renderZoo } from "../campaign/zoo/page.ts";
import { lookUp } from "../registry.ts";
import { bestEffort } from "../run/best-effort.ts";
import { planFlags } from "../run/repeat-line.ts";
import { natural } from "./plan-options.ts";
import { Status } from "./status.ts";
import { jobsOf } from "./sweep.ts";
import type { HuntResult, HuntTask } from "./zoo-worker.ts";

interface ZooFlags {
  readonly blind?: boolean;
  readonly starts?: string;
  readonly seed: string;
  readonly limit: string;
  readonly shrinkBudget?: string;
  readonly jobs?: string;
  readonly require: string;
  readonly control: string;
  readonly json?: string;
  readonly page?: string;
}

/** Between the first seeds of two starts: no start reaches the next. */
const STRIDE = 100_000;
/** Starts that go on until clients could tell. Where they cannot, each takes all its time. */
const ASKED = 3;

/** More than any start makes. */
const MOST_TRIALS = 100_000;

const EXAMPLES = `
Examples:
  npx faultline zoo --blind                           every planted bug, hunted as if it were unknown
  npx faultline zoo                                   aimed at each, from ten starts
  npx faultline zoo vote-twice lock-skips-queue       two of them
  npx faultline zoo --starts 1 --require 95           a quick gate: exit 1 unless 95 % are found`;

export function zooCommand(): Command {
  return new Command("zoo")
    .description("mutation testing: measure how many planted bugs Faultline finds")
    .argument("[bugs...]", "planted bugs (faultline list bugs); default: all")
    .option("--blind", "hunt as faultline hunt does, knowing nothing of a bug's workload and faults")
    .option("--starts <count>", "independent starts for each bug (default: 10; blind, 1)")
    .option("--seed <number>", "random seed", "0")
    .option("--limit <seconds>", "CPU-seconds for each start", "60")
    .option(
      "--shrink-budget <seconds>",
      "CPU-seconds for shrinking what the first start found; 0 for none (default: 60; blind, 0)",
    )
    .option("--jobs <count>", "processes (default: one per core)")
    .option("--require <percent>", "exit 1 unless this share of the bugs are found by most starts", "0")
    .option("--control <seconds>", "CPU-seconds for each plan without a bug; 0 for no controls", "20")
    .option("--json <file>", "write the results as JSON")
    .option("--page <file>", "write them as an HTML page")
    .addHelpText("after", EXAMPLES)
    .action(async (names: readonly string[], flags: ZooFlags) => {
      const bugs = names.length === 0 ? plantedBugs : names.map((name) => lookUp("bug", name, plantedBugs));
      const required = natural("--require", flags.require, 0);
      if (required > 100)
        throw new UsageError(`--require: ${required} is more than 100 %; give a percentage, such as 95`);
      for (const name of ["json", "page"] as const) requireWritable(name, flags[name]);
      const blind = flags.blind === true;
      const settings: Settings = {
        blind,
        seed: natural("--seed", flags.seed, 0),
        starts: natural("--starts", flags.starts ?? (blind ? "1" : "10"), 1),
        limit: natural("--limit", flags.limit, 1),
        shrinkBudget: natural("--shrink-budget", flags.shrinkBudget ?? (blind ? "0" : "60"), 0),
        control: natural("--control", flags.control, 0),
        jobs: jobsOf(flags),
      };
      // Equivalent mutants are controls for the whole score, not for single bugs.
      const { rows, controls, falseAlarms } = await hunts(
        bugs,
        names.length === 0 ? equivalentMutants : [],
        settings,
      );
      const total = score(rows);
      stdout.write(`\n${blind ? blindSummary(total, settings) : summary(total, rows)}\n`);
      const shown = rows.find(({ seed }) => seed !== undefined);
      if (shown !== undefined)
        stdout.write(
          `repeat one: npx faultline hunt ${shown.bug} ${blind ? `--blind --seed ${shown.seed} --trials ${MOST_TRIALS} --no-corpus --jobs 1` : `--first ${shown.seed} --seeds 1`}\n`,
        );
      if (flags.json !== undefined)
        writeFileSync(
          flags.json,
          `${JSON.stringify({ blind, limit: settings.limit, rows, controls, score: total }, null, 2)}\n`,
        );
      const scores = { blind, bugs, limit: settings.limit, rows, controls, score: total };
      bestEffort("the page", () => flags.page !== undefined && writeFileSync(flags.page, renderZoo(scores)));
      const enough = 100 * total.mostly >= required * total.bugs;
      const alarms = controls.filter(({ alarm }) => alarm !== undefined).length;
      if (controls.length > 0) stdout.write(`${controlSummary(controls)}\n`);
      if (!enough) stdout.write(`${pc.red("too few")}: ${required} % were required\n`);
      const isUnchecked = controls.length > 0 && controls.every(({ valid }) => valid === 0);
      process.exitCode = !enough || alarms + falseAlarms > 0 ? 1 : isUnchecked ? 2 : 0;
    });
}

/** Throws UsageError if the file could not be written at the end, which may be hours away. What it holds stays. */
export function requireWritable(option: string, file: string | undefined): void {
  if (file === undefined) return;
  try {
    closeSync(openSync(file, "a"));
  } catch (error) {
    throw new UsageError(
      `--${option}: ${file} cannot be written: ${(error as NodeJS.ErrnoException).code}; name another file`,
    );
  }
}

interface Settings {
  readonly blind: boolean;
  readonly seed: number;
  readonly starts: number;
  readonly limit: number;
  readonly shrinkBudget: number;
  /** CPU-seconds for each control; 0 for none. */
  readonly control: number;
  readonly jobs: number;
}

interface Matrix {
  readonly rows: readonly Row[];
  readonly controls: readonly Control[];
  /** Runs of blind hunts that failed without their bug too. */
  readonly falseAlarms: number;
}

/** Hunts all bugs, then nothing in the same plans, and prints a row as soon as it is whole, in the order of the table. */
async function hunts(
  bugs: readonly PlantedBug[],
  equivalent: readonly Quarry[],
  settings: Settings,
): Promise<Matrix> {
  const { blind, seed, starts, limit, shrinkBudget, jobs } = settings;
  const pool = new Tinypool({
    filename: program("src/cli/zoo-worker"),
    runtime: "child_process",
    minThreads: jobs,
    maxThreads: jobs,
  });
  const status = new Status();
  const unaimed = ({ name }: Pick<Quarry, "name">): Quarry => ({ name, workload: "any workload" });
  const sound = blind ? [{ name: "" }, ...equivalent].map(unaimed) : [...withoutBugs(bugs), ...equivalent];
  const controlled = settings.control === 0 ? [] : sound;
  // Blind hunts with one seed would make the same trials, so that one lucky start would count for every bug.
  const firstOf = ({ name }: Quarry, start: number): number =>
    seed + start * STRIDE + (blind ? hashLabel(0, name) % STRIDE : 0);
  const all = bugs.length * starts + controlled.length;
  let done = 0;
  const begin = async (task: HuntTask): Promise<HuntResult> => {
    const result: HuntResult = await pool.run(task);
    done++;
    status.update(() => `${done} of ${all} hunts`);
    return result;
  };
  const hunting = bugs.map((quarry) =>
    Promise.all(
      Array.from({ length: starts }, (_, start) =>
        begin({
          quarry: blind ? unaimed(quarry) : quarry,
          blind,
          first: firstOf(quarry, start),
          limit,
          patience: start < ASKED && !blind ? limit : 0,
          shrinkBudget: start === 0 ? shrinkBudget : 0,
        }),
      ),
    ),
  );
  const watching = controlled.map((quarry) =>
    begin({
      quarry,
      blind,
      first: firstOf(quarry, 0),
      limit: settings.control,
      patience: 0,
      shrinkBudget: 0,
    }),
  );
  const rows: Row[] = [];
  const controls: Control[] = [];
  let falseAlarms = 0;
  try {
    stdout.write(
      pc.bold(line("bug", "found", "clients", "CPU-seconds", "seed", "nodes/faults/ops", "found by")),
    );
    for (const [i, bug] of bugs.entries()) {
      const results = (await hunting[i]) ?? [];
      const one = row(
        blind ? { ...unaimed(bug), checker: bug.checker } : bug,
        results,
        blind ? starts : Math.min(starts, ASKED),
        results[0]?.shrunk,
      );
      rows.push(one);
      status.clear();
      stdout.write(rowLine(one, blind));
      for (const plan of results.flatMap((result) => result.falseAlarms)) {
        falseAlarms++;
        stdout.write(`  ${pc.red("fails without the bug too")}: npx faultline run ${planFlags(plan)}\n`);
      }
    }
    for (const [i, quarry] of controlled.entries()) {
      const one = control(quarry, (await watching[i]) as HuntResult);
      controls.push(one);
      status.clear();
      stdout.write(controlLine(one));
    }
    return { rows, controls, falseAlarms };
  } finally {
    status.clear();
    // A hunt that fails takes the others with it; their complaints would hide the first.
    for (const rest of [...hunting, ...watching]) rest.catch(() => {});
    // Tinypool holds no reference to an idle process, so Node would exit while it waits for a slow one to die.
    const alive = setInterval(() => {}, 1_000);
    await pool.destroy().finally(() => clearInterval(alive));
  }
}

/** The plans of the bugs, each once, with none switched on. */
function withoutBugs(bugs: readonly PlantedBug[]): readonly Quarry[] {
  const plans = bugs.map(({ workload, plan }): Quarry => ({ name: "", workload, ...(plan && { plan }) }));
  return [...new Map(plans.map((quarry) => [JSON.stringify(quarry), quarry])).values()];
}

function controlLine({ name, workload, seeds, valid, cpuSeconds, alarm }: Control): string {
  return line(
    `${name}, ${workload}`,
    alarm === undefined ? "0" : "1",
    "",
    cpuSeconds.toFixed(1),
    `${alarm?.seed ?? ""}`,
    `${seeds} runs`,
    alarm === undefined ? validRuns({ seeds, valid }) : pc.red(`false alarm by ${alarm.checkers.join(", ")}`),
  );
}

function controlSummary(controls: readonly Control[]): string {
  const seeds = controls.reduce((sum, control) => sum + control.seeds, 0);
  const alarms = controls.filter(({ alarm }) => alarm !== undefined).length;
  const valid = controls.reduce((sum, control) => sum + control.valid, 0);
  return `${seeds} runs of ${controls.length} plans without a bug, ${valid} of them valid: ${alarms === 0 ? "no false alarm" : pc.red(`${alarms} false alarms`)}`;
}

function rowLine(
  { bug, starts, found, seen, asked, cpuSeconds, seed, shrunk, ...row }: Row,
  blind: boolean,
): string {
  const { median, low, high } = cpuSeconds;
  return line(
    bug,
    `${found}/${starts}`,
    `${seen}/${asked}`,
    starts === 1 ? median.toFixed(1) : `${median.toFixed(1)} [${low.toFixed(1)}..${high.toFixed(1)}]`,
    `${seed ?? ""}`,
    shrunk === undefined ? "" : `${shrunk.nodes}/${shrunk.faults}/${shrunk.operations}`,
    blind && found > 0 ? `${row.checkers[0]}, in ${row.workload}` : finders(row),
  );
}

/** The expected checker, or one that found it instead, and how many did besides. */
function finders({ expected, checkers }: Pick<Row, "expected" | "checkers">): string {
  const [first] = checkers;
  if (first === undefined) return "";
  const others = checkers.length === 1 ? "" : ` +${checkers.length - 1}`;
  return checkers.includes(expected) ? `${expected}${others}` : `${first}${others} instead`;
}

function line(...cells: readonly string[]): string {
  const widths = [30, 5, 7, 18, 7, 16, 0];
  return `${cells
    .map((cell, i) => cell.padEnd(widths[i] as number))
    .join(" ")
    .trimEnd()}\n`;
}

function blindSummary({ mostly, bugs, medianCpuSeconds }: Score, { starts, limit }: Settings): string {
  const by = starts === 1 ? "" : " by most starts";
  const percent = Math.floor((100 * mostly) / bugs);
  return `${mostly} of ${bugs} bugs (${percent} %) found blind${by} within ${limit} CPU-seconds; median ${medianCpuSeconds.toFixed(1)} CPU-seconds`;
}

function summary(total: Score, rows: readonly Row[]): string {
  const worst = rows.reduce(
    (most, { shrunk }) => Math.max(most, (shrunk?.faults ?? 0) + (shrunk?.operations ?? 0)),
    0,
  );
  const bones = rows.some(({ shrunk }) => shrunk !== undefined)
    ? `\nshrunk to a median of ${total.medianFaults} faults and ${total.medianOperations} operations, ${worst} together at worst`
    : "";
  return (
    `${total.mostly} of ${total.bugs} bugs found by most starts (${total.always} by all), ` +
    `${total.mostlySeen} of them by what clients saw alone; median ${total.medianCpuSeconds.toFixed(1)} CPU-seconds${bones}`
  );
}

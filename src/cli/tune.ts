/** `faultline tune`: compares configurations under the same seeds, and recommends one. */

import { existsSync, writeFileSync } from "node:fs";
import { stdout } from "node:process";
import { Argument, Command, Option } from "commander";
import pc from "picocolors";
import type { PlanInput } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { workerPool } from "../campaign/executor/pool.ts";
import { builtinStudies } from "../campaign/tune/builtin.ts";
import {
  answers,
  type Conclusion,
  conclude,
  measure,
  named,
  type Rated,
  type Reading,
  type Standing,
} from "../campaign/tune/conclusion.ts";
import { renderTuning } from "../campaign/tune/page.ts";
import { type Candidate, candidatesOf, parseStudy, type Study } from "../campaign/tune/study.ts";
import { builtins, isDeterministic, systemOf } from "../registry.ts";
import { bestEffort } from "../run/best-effort.ts";
import { seconds } from "../settings/spellings.ts";
import { readSettings } from "../store/settings-file.ts";
import { warnIfGiven, warnOfAll } from "./idle-flags.ts";
import { onInterrupt } from "./interrupt.ts";
import { printItems } from "./list.ts";
import { complete, natural } from "./plan-options.ts";
import { project, systemOption, withSystem } from "./project.ts";
import { Status } from "./status.ts";
import { jobsOf, requireRunnable } from "./sweep.ts";
import measureRun, { type TuneTask } from "./tune-worker.ts";
import { requireWritable } from "./zoo.ts";

interface TuneFlags {
  readonly seeds?: string;
  readonly first?: string;
  readonly budget: string;
  readonly jobs?: string;
  readonly json?: string;
  readonly page?: string;
  readonly confirm?: string;
  readonly system?: string;
}

/** How the best are run in real time, and how often: long enough for a few faults. */
const CONFIRMATION: PlanInput = { duration: 40, faultInterval: 10, rate: 20 };
const CONFIRMING_RUNS = 3;

const EXAMPLES = `
Examples:
  npx faultline tune                                  list the built-in studies
  npx faultline tune elections --page elections.html  heartbeats and election timeouts for slow networks
  npx faultline tune my-study.yaml --seeds 30         your own study: see docs/tuning.md
  npx faultline tune elections --confirm processes    rerun the best two on real processes

Exit codes: 0 finished, 2 no configuration is within the limits.`;

export function tuneCommand(): Command {
  return new Command("tune")
    .description("compare configurations under the same seeds, and recommend one")
    .addArgument(new Argument("[study]", "a YAML or JSON file, or the name of a built-in study"))
    .option("--seeds <count>", "runs of each configuration in each network; overrides the study")
    .option("--first <seed>", "the first seed; overrides the study")
    .option("--budget <time>", "start no new run after this time", "10m")
    .option("--jobs <count>", "worker threads (default: one per core)")
    .option("--json <file>", "write the measurements of every run to a file")
    .option("--page <file>", "write the result as an HTML page")
    .addOption(
      new Option("--confirm <place>", "rerun the best two on a real backend").choices(
        builtins.backends.filter(({ deterministic }) => !deterministic).map(({ name }) => name),
      ),
    )
    .addOption(systemOption())
    .addHelpText("after", EXAMPLES)
    .action(async (name: string | undefined, flags: TuneFlags, command: Command) => {
      if (name === undefined) {
        warnOfAll(command, "no study is named");
        return printItems(builtinStudies.map((study) => ({ name: study.name, summary: study.question })));
      }
      for (const option of ["json", "page"] as const) requireWritable(option, flags[option]);
      const study = withFlags(studyOf(name, flags.system), flags);
      if (flags.confirm !== undefined && study.goal === undefined)
        throw new UsageError(
          `--confirm: ${study.name} has no goal, so there is no best configuration to confirm; give the study a goal`,
        );
      const candidates = candidatesOf(study, requireRunnable, complete);
      // Real clusters beside each other would measure each other.
      const isSimulated = candidates.every(({ plan }) => isDeterministic(plan));
      if (!isSimulated) warnIfGiven({ "--jobs": flags.jobs }, "real clusters run one at a time");
      const jobs = isSimulated ? jobsOf(flags) : 1;
      const budget = 1_000 * (seconds("--budget", flags.budget) as number);
      const conclusion = conclude(study, await run(study, candidates, { jobs, budget }));
      print(conclusion);
      if (flags.json !== undefined) writeFileSync(flags.json, `${JSON.stringify(conclusion, null, 2)}\n`);
      bestEffort(
        "the page",
        () => flags.page !== undefined && writeFileSync(flags.page, renderTuning(conclusion)),
      );
      if (flags.confirm !== undefined) await confirm(conclusion, flags.confirm);
      const unanswered =
        study.goal !== undefined && !conclusion.rated.some(({ standing }) => standing === "best");
      process.exitCode = unanswered ? 2 : 0;
    });
}

function studyOf(name: string, flag: string | undefined): Study {
  const builtin = builtinStudies.find((study) => study.name === name);
  if (builtin !== undefined) {
    const store = String(builtin.base?.system ?? systemOf({}, builtins).name);
    if (flag !== undefined && flag !== store)
      throw new UsageError(
        `--system: study ${name} tests ${store}; write a study for ${flag} (see docs/tuning.md)`,
      );
    const isImplied = systemOf({}, project()).name === store;
    return parseStudy(isImplied ? builtin : { ...builtin, base: { ...builtin.base, system: store } }, name);
  }
  if (!existsSync(name) && !/[./]/.test(name))
    throw new UsageError(
      `${name}: no such study; there are ${builtinStudies.map((study) => study.name).join(", ")}, or name a file`,
    );
  const study = parseStudy(readSettings(name, "a study is a map with a name, a question and settings"), name);
  return { ...study, base: withSystem(study.base, flag) };
}

function withFlags(study: Study, { seeds, first }: TuneFlags): Study {
  return {
    ...study,
    ...(seeds === undefined ? {} : { seeds: natural("--seeds", seeds, 2) }),
    ...(first === undefined ? {} : { first: natural("--first", first, 0) }),
  };
}

interface Limits {
  readonly jobs: number;
  /** Milliseconds. */
  readonly budget: number;
}

/**
 * Every candidate with every seed, seed by seed, on all cores. Where the budget ends the study early, the seeds that
 * not all candidates had are left out, so that all are compared on the same. Throws UsageError if fewer than two are left.
 */
async function run(study: Study, candidates: readonly Candidate[], { jobs, budget }: Limits) {
  const readings = candidates.map((): Reading[] => []);
  const total = candidates.length * study.seeds;
  const begun = Date.now();
  const status = new Status();
  const deaf = onInterrupt(() => {
    status.clear();
    return "interrupted; no result";
  });
  const pool = workerPool("tune-worker", jobs);
  let next = 0;
  let done = 0;
  const lane = async (): Promise<void> => {
    while (next < total && Date.now() - begun < budget) {
      const index = next % candidates.length;
      const seed = study.first + Math.floor(next++ / candidates.length);
      const { plan, weather } = candidates[index] as Candidate;
      const task: TuneTask = { plan, seed, weather, wanted: study.metrics };
      (readings[index] as Reading[]).push(await pool.run(task));
      done++;
      const left = ((Date.now() - begun) / done) * (total - done);
      status.update(() => `${done} of ${total} runs  about ${Math.round(left / 1_000)} s left`);
    }
  };
  try {
    await Promise.all(Array.from({ length: jobs }, lane));
  } finally {
    deaf();
    status.clear();
    await pool.destroy();
  }
  const whole = Math.min(...readings.map(({ length }) => length));
  if (whole < 2)
    throw new UsageError(
      `--budget: ran out after ${done} of ${total} runs, and a result needs two seeds; raise it, or make the study smaller`,
    );
  if (whole < study.seeds) stdout.write(`The budget was enough for ${whole} of ${study.seeds} seeds.\n`);
  return candidates.map((candidate, i) => ({
    ...candidate,
    readings: (readings[i] as Reading[]).sort((a, b) => a.seed - b.seed).slice(0, whole),
  }));
}

const colours: { readonly [standing in Standing]: (text: string) => string } = {
  best: pc.green,
  "as good": pc.green,
  worse: pc.yellow,
  doubtful: pc.yellow,
  bad: pc.red,
  measured: String,
};

function print({ study, rated }: Conclusion): void {
  stdout.write(`${pc.bold(study.question)}\n${answers(study, rated).join("\n")}\n`);
  const known = study.metrics.filter((metric) => rated.some(({ figures }) => figures[metric] !== undefined));
  const width = Math.max(...rated.map(({ setting, network }) => Math.max(setting.length, network.length)));
  const cell = (metric: string, text: string) => text.padStart(Math.max(9, metric.length));
  for (const network of study.networks) {
    const head = known.map((metric) => cell(metric, metric)).join("  ");
    stdout.write(`\n${pc.bold(`${network.padEnd(width)}  ${head}`)}\n`);
    for (const each of rated.filter((one) => one.network === network)) {
      const row = known.map((metric) => cell(metric, measure(metric, each))).join("  ");
      const verdict =
        each.standing === "measured" ? "" : `  ${colours[each.standing](each.standing)}: ${each.reason}`;
      stdout.write(`${each.setting.padEnd(width)}  ${row}${verdict}\n`);
    }
  }
}

/** Runs the two best of each network on a real backend, which has regions but no simulated latency or loss. */
async function confirm({ study, rated }: Conclusion, place: string): Promise<void> {
  const chosen = new Map(
    study.networks
      .flatMap((network) => bestTwo(rated, network))
      .map((one) => [one.plan.regions === undefined ? one.setting : `${one.setting} (${one.network})`, one]),
  );
  if (chosen.size === 0) return;
  stdout.write(
    `\n${pc.bold(`On ${place}, without simulated latency or loss, ${CONFIRMING_RUNS} runs each:`)}\n`,
  );
  const width = Math.max(...[...chosen.keys()].map((setting) => setting.length));
  for (const [setting, { plan, network }] of chosen) {
    const { network: _, ...rest } = plan;
    const real = { ...rest, ...CONFIRMATION, place };
    const readings: Reading[] = [];
    for (let seed = study.first; seed < study.first + CONFIRMING_RUNS; seed++)
      readings.push(await measureRun({ plan: real, seed, weather: [], wanted: study.metrics }));
    const [result] = conclude({ ...study, networks: [network], limits: {} }, [
      { network, setting, plan: real, weather: [], readings },
    ]).rated as [Rated];
    const figures = Object.keys(result.figures).map((metric) => named(metric, result));
    stdout.write(`${setting.padEnd(width)}  ${figures.join("  ")}\n`);
  }
}

const ORDER: readonly Standing[] = ["best", "as good", "worse"];

function bestTwo(rated: readonly Rated[], network: string): readonly Rated[] {
  return rated
    .filter((one) => one.network === network && ORDER.includes(one.standing))
    .sort((a, b) => ORDER.indexOf(a.standing) - ORDER.indexOf(b.standing))
    .slice(0, 2);
}

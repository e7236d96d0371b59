/** `faultline hunt` without a target: any violation, in any system. */

import { randomInt } from "node:crypto";
import { setMaxListeners } from "node:events";
import { writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { stdout } from "node:process";
import pc from "picocolors";
import { UsageError } from "../../core/usage-error.ts";
import { counted } from "../../reports/html/format.ts";
import { conductHunt, type HuntLimits } from "../campaign/hunt/conduct.ts";
import { Hunter, type Memory } from "../campaign/hunt/hunter.ts";
import { type Finding, foreignFailures } from "../campaign/hunt/ledger.ts";
import { type Space, spaceOf } from "../campaign/hunt/space.ts";
import { type HuntSummary, huntExitCode, summarize } from "../campaign/hunt/summary.ts";
import { isDeterministic } from "../registry.ts";
import { resolve } from "../run/resolve.ts";
import { type Shard, WHOLE } from "../settings/shard.ts";
import type { CampaignDirectory } from "../store/campaign-directory.ts";
import { CorpusDirectory } from "../store/corpus-directory.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { beginCampaign, type CampaignFlags, finishCampaign, lineageOf } from "./campaign.ts";
import { openExecutor } from "./executor.ts";
import { HuntJournal, type HuntSettings, huntSettings } from "./hunt-journal.ts";
import { progressLine, summaryText, verdictLine } from "./hunt-output.ts";
import { onInterrupt } from "./interrupt.ts";
import { printJson } from "./output.ts";
import { natural, type PlanFlags, planInput, seconds } from "./plan-options.ts";
import { project } from "./project.ts";
import { budgetOf, type ShrinkFlags, shrinkAndKeep } from "./shrink.ts";
import { Status } from "./status.ts";
import { jobsOf } from "./sweep.ts";
import { printable, warn } from "./terminal.ts";
import { requireWritable } from "./zoo.ts";

export interface OutputFlags extends ShrinkFlags {
  /** A file, or true for standard output. */
  readonly json?: string | true;
}

export interface BlindFlags extends PlanFlags, OutputFlags, CampaignFlags {
  readonly trials?: string;
  readonly keepGoing?: boolean;
  readonly corpus: boolean;
}

/** Seconds, unless `--budget` or `--trials` is given. */
const BUDGET = { simulated: 60, real: 600 };
/** Real clusters mostly wait; with many more than this, they would starve each other. */
const REAL_JOBS_PER_CORE = 1.5;
const MOST_REAL_JOBS = 12;
/** CPU-seconds that each finding gets at least, if several share the default budget for shrinking. */
const LEAST_SHRINKING = 10;
/** Seconds after the budget until a simulated trial is given up: nodes that keep each other busy can take minutes. */
const GRACE = 60;
/** Milliseconds. */
const REFRESH = 250;
const SAVING = 60_000;

export async function huntBlind(flags: BlindFlags): Promise<void> {
  const { budget: _, ...planFlags } = flags;
  const { seed, ...input } = planInput(planFlags);
  const settings = {
    input,
    seed,
    ...limitsOf(flags),
    keepGoing: flags.keepGoing === true,
    corpus: flags.corpus,
  };
  const space = prepare(settings, flags);
  await hunt(space, settings, await beginCampaign("hunt", settings, flags), flags);
}

/** `--budget` and `--trials` replace the limits that it began with; what it has done counts towards them. */
export async function resumeHunt(directory: CampaignDirectory, flags: BlindFlags): Promise<void> {
  const limits = flags.budget === undefined && flags.trials === undefined ? {} : limitsOf(flags);
  const settings = { ...huntSettings(directory), ...limits };
  await hunt(prepare(settings, flags), settings, directory, flags);
}

function limitsOf(flags: BlindFlags): Pick<HuntSettings, "budget" | "trials"> {
  const trials = flags.trials === undefined ? undefined : natural("--trials", flags.trials, 1);
  const budget = seconds("--budget", flags.budget);
  if (budget !== undefined && budget <= 0)
    throw new UsageError(`--budget: ${flags.budget} must be more than 0, such as 10m`);
  return { budget, trials };
}

/** Throws UsageError before anything is written. */
function prepare({ input }: HuntSettings, flags: BlindFlags): Space {
  const space = spaceOf(input, project());
  jobsOf(flags);
  RunDirectory.requireWritable(flags.store);
  if (flags.json !== true) requireWritable("json", flags.json);
  return space;
}

async function hunt(
  space: Space,
  settings: HuntSettings,
  directory: CampaignDirectory | undefined,
  flags: BlindFlags,
): Promise<void> {
  const journal = directory && new HuntJournal(directory);
  const shard = directory?.campaign.shard ?? WHOLE;
  const seed = journal?.seed ?? settings.seed ?? randomInt(1_000_000_000);
  const jobs = flags.jobs === undefined && !space.deterministic ? realJobs() : jobsOf(flags);
  const trials = Math.ceil(((settings.trials ?? Number.POSITIVE_INFINITY) - shard.index + 1) / shard.count);
  const usual = BUDGET[space.deterministic ? "simulated" : "real"];
  const budget = settings.budget ?? (Number.isFinite(trials) ? Number.POSITIVE_INFINITY : usual);
  const corpus = settings.corpus
    ? new CorpusDirectory(flags.store, space.system.name, space.place)
    : undefined;
  const memory = shareOf(corpus && recall(corpus), shard);
  stdout.write(heading(space, seed, flags.queue === undefined ? counted(jobs, "job") : "on a queue", memory));
  const hunter = new Hunter(space, seed, memory);
  if (journal !== undefined) {
    for (const [task, result] of journal.replay()) hunter.absorb(task, result);
    hunter.resume(journal.begun, journal.seeds);
    journal.start(space);
  }
  if (trials <= 0) stdout.write("this shard has no trials\n");
  else
    await concludeHunt(
      await run(hunter, { budget, trials, keepGoing: settings.keepGoing, jobs, corpus, journal }, flags),
      flags,
    );
  finishCampaign(directory);
}

/** Shrinks the findings, and gives the verdict. */
export async function concludeHunt(summary: HuntSummary, flags: OutputFlags): Promise<void> {
  const shrunk = isDeterministic(summary) ? await shrinkAll(summary, flags) : [];
  printJson(writeJson(summary, shrunk, flags));
  stdout.write(verdictLine(summary));
  process.exitCode = huntExitCode(summary);
}

/** Shards that have the same corpus repeat different drafts of it. */
function shareOf(memory: Memory | undefined, { index, count }: Shard): Memory | undefined {
  const isOwn = ({ seed }: { readonly seed: number }): boolean => seed % count === index - 1;
  return memory && { failing: memory.failing.filter(isOwn), useful: memory.useful.filter(isOwn) };
}

function realJobs(): number {
  return Math.min(MOST_REAL_JOBS, Math.ceil(REAL_JOBS_PER_CORE * availableParallelism()));
}

function heading(space: Space, seed: number, jobs: string, memory: Memory | undefined): string {
  const { system, place, workloads, faults, fixed } = space;
  const bug = fixed.bug ? `, blind to its bug ${fixed.bug}` : "";
  const plans = memory === undefined ? 0 : memory.failing.length + memory.useful.length;
  return (
    `hunting in ${system.name} (${place})${bug}: ${counted(workloads.length, "workload")}, ${counted(faults.length, "fault")}, ` +
    `${jobs}, seed ${seed}${plans > 0 ? `, ${counted(plans, "plan")} in the corpus` : ""}\n`
  );
}

export function recall(corpus: CorpusDirectory): Memory | undefined {
  try {
    const memory = corpus.read();
    if (memory.damaged.length > 0)
      warn(`${corpus.path}: skipped ${counted(memory.damaged.length, "damaged file")}`);
    return memory;
  } catch (error) {
    warn(`${corpus.path}: cannot be read (${reasonOf(error)}); the hunt starts without a corpus`);
    return undefined;
  }
}

/** The verdict does not depend on it. */
export function remember(corpus: CorpusDirectory | undefined, { memory }: Hunter): void {
  try {
    corpus?.write(memory);
  } catch (error) {
    warn(`the corpus was not saved: ${reasonOf(error)}`);
  }
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

interface Session extends Omit<HuntLimits, "remaining"> {
  /** Seconds. */
  readonly budget: number;
  readonly jobs: number;
  readonly corpus: CorpusDirectory | undefined;
  readonly journal: HuntJournal | undefined;
}

/** Hunts with progress on the terminal, and prints the summary, also if it is interrupted. */
async function run(hunter: Hunter, session: Session, flags: BlindFlags): Promise<HuntSummary> {
  const { budget, jobs, corpus, keepGoing, journal } = session;
  const lineage = journal && lineageOf(journal.directory.path, journal.directory.campaign.started);
  const executor = await openExecutor({ ...flags, jobs, lineage });
  const before = journal?.spent ?? { seconds: 0, cpuSeconds: 0 };
  const cpuSeconds = (): number => before.cpuSeconds + executor.cpuSeconds();
  const status = new Status();
  const started = Date.now();
  const elapsed = (): number => before.seconds + (Date.now() - started) / 1_000;
  const conclude = (): HuntSummary => {
    status.clear();
    remember(corpus, hunter);
    const summary = summarize(hunter);
    stdout.write(summaryText(summary, cpuSeconds(), project()));
    writeJson(summary, [], flags);
    return summary;
  };
  const deaf = onInterrupt(() => {
    const summary = conclude();
    printJson(summary);
    stdout.write(verdictLine(summary));
    return `interrupted after ${Math.round(elapsed())} s`;
  });
  const overdue = new AbortController();
  setMaxListeners(0, overdue.signal);
  const lastMoment = Math.max(budget, before.seconds) + GRACE;
  const timers = [
    setInterval(() => hunter.space.deterministic && elapsed() > lastMoment && overdue.abort(), REFRESH),
    setInterval(() => status.update(() => progressLine(hunter, elapsed(), budget)), REFRESH),
    setInterval(() => remember(corpus, hunter), SAVING),
  ];
  const announced = new Set(hunter.ledger.signatures);
  const limits: HuntLimits = {
    ...session,
    remaining: () => budget - elapsed(),
    open: journal?.open ?? [],
    overdue: overdue.signal,
    drawn: (task) => journal?.begin(task),
  };
  try {
    await conductHunt(hunter, executor, limits, (task, result) => {
      journal?.end(task, result, { seconds: elapsed(), cpuSeconds: cpuSeconds() });
      if (!keepGoing || result.validity !== "invalid") return;
      const fresh = result.violations
        .map(({ signature }) => signature)
        .filter((each) => !announced.has(each));
      if (fresh.length === 0) return;
      for (const signature of fresh) announced.add(signature);
      status.clear();
      stdout.write(
        `found after ${Math.round(elapsed())} s: ${pc.red(printable(fresh.join("; ")))}  ${result.stored?.report ?? ""}\n`,
      );
    });
    return conclude();
  } finally {
    for (const timer of timers) clearInterval(timer);
    deaf();
    status.clear();
    await executor.close();
  }
}

type Shrunk = Finding["stored"];

async function shrinkAll({ findings }: HuntSummary, flags: OutputFlags): Promise<readonly Shrunk[]> {
  const whole = budgetOf(
    flags,
    findings.map(({ plan }) => plan),
  );
  if (whole === 0) return [];
  const budget = flags.shrinkBudget ?? String(Math.max(LEAST_SHRINKING, Math.floor(whole / findings.length)));
  const shrunk: Shrunk[] = [];
  for (const [i, finding] of findings.entries()) {
    stdout.write(`\nfinding ${i + 1}: `);
    const { directory, report, repeat } = await shrinkAndKeep(
      resolve(finding.plan, project()),
      { store: flags.store, shrinkBudget: budget },
      foreignFailures(finding, findings),
    );
    shrunk.push({ directory: directory.path, report, repeat });
  }
  return shrunk;
}

/** Gives what it writes. */
function writeJson(summary: HuntSummary, shrunk: readonly Shrunk[], { json }: OutputFlags): object {
  const findings = summary.findings.map((finding, i) => ({ ...finding, shrunk: shrunk[i] }));
  const whole = { ...summary, findings };
  if (typeof json === "string") writeFileSync(json, `${JSON.stringify(whole, null, 2)}\n`);
  return whole;
}

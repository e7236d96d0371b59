/** A suite as a campaign. Its trials are always recorded, in a directory that later nights compare themselves with. */

import { relative } from "node:path";
import { slashed } from "../../../cluster/files.ts";
import { type PlanInput, parse } from "../../../core/plan.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { readAccepted } from "../../findings/accepted.ts";
import { storedHeadline } from "../../findings/figure.ts";
import { isInterrupted } from "../../findings/session.ts";
import { adoptBugs } from "../../findings/set/bug-set.ts";
import { readSaved } from "../../findings/set/saved.ts";
import { COMPARED } from "../../metrics/table.ts";
import type { Spent } from "../../run/cpu-budget.ts";
import type { Gate } from "../../run/gate/gate.ts";
import { quote } from "../../run/repeat-line.ts";
import { withDefaults } from "../../run/resolve.ts";
import { runAndStore } from "../../run/stored-run.ts";
import { CampaignDirectory } from "../../store/campaign-directory.ts";
import { type Campaign, conduct, type Engine } from "../engine.ts";
import { reopenRun } from "../executor/abandoned-run.ts";
import { OutOfTime, type TrialKind } from "../executor/executor.ts";
import { unlessOverdue } from "../executor/kept-failure.ts";
import { requireQueue } from "../executor/open.ts";
import { awaitTrial } from "../executor/patience.ts";
import { MOST_CLUSTERS } from "../executor/room.ts";
import { type News, runTrial } from "../executor/threads.ts";
import { explorerOf } from "../explore/source.ts";
import {
  createDirectory,
  finishDirectory,
  type Merging,
  originOfAll,
  reopenDirectory,
  resumeLine,
} from "../lifecycle.ts";
import { withMeasuredLoad } from "../measured-load.ts";
import type { Progress, Tally } from "../progress.ts";
import { requireSameProject, requireSameSetup } from "../same-code.ts";
import type { Sighted } from "../sighted.ts";
import { withStudyLoad } from "../study-load.ts";
import { withoutDrafts } from "./bugs/of-shards.ts";
import { requireFolderOfBugs } from "./bugs/other-folders.ts";
import { secondsForRealScripts } from "./bugs/script-runs.ts";
import { concludeSuite, type SuiteOutcome } from "./conclusion.ts";
import { SuiteDirectory } from "./directory.ts";
import { requireTestable } from "./idle.ts";
import { requireLimits } from "./limits/declared.ts";
import { requireReplaceable } from "./limits/stored-figures.ts";
import type { RunCells } from "./limits/tonight.ts";
import { isSuiteFile } from "./named.ts";
import { SUITES } from "./output.ts";
import { SuiteProgress } from "./progress.ts";
import { isMeasured } from "./readings.ts";
import { type Decided, realScenarioTrial, type ScenarioTask, scenarioTrial } from "./scenario-trial.ts";
import { type Hands, schedule } from "./scheduler.ts";
import { type ExploredCell, exploreCell } from "./searches/exploring.ts";
import { HuntedCell } from "./searches/hunting.ts";
import type { SuiteSession } from "./session.ts";
import { flagsOfLimits } from "./session.ts";
import { jobsOf, runsSideBySide } from "./side-by-side.ts";
import { type Cell, cellsOf, isSimulated, plansOf, type Suite, shardOf } from "./suite.ts";
import { canonical } from "./summary.ts";
import { type Attempt, keyOf, Trial } from "./trial.ts";
import { drawnSuiteTrial, keptOf, keptSuiteTrial, realSuiteTrial, suiteTrial } from "./trial-kind.ts";

/**
 * A suite that is resumed also repeats the trials that hit an internal error. `budget` is in seconds, and
 * `overrides` are the flags that `fresh` has applied to the suite that is `named`. Rejects with UsageError before anything is written.
 */
export async function runSuite(
  session: SuiteSession,
  fresh: () => Suite,
  budget?: number,
  overrides: readonly string[] = [],
  named?: string,
): Promise<SuiteOutcome> {
  const { resume: path, saveReference, shard } = session;
  if (saveReference !== undefined)
    requireReplaceable(
      saveReference,
      path === undefined ? shard !== undefined : CampaignDirectory.isAt(path),
    );
  if (path !== undefined) {
    const part = CampaignDirectory.isAt(path) ? reopenDirectory("suite", path, session) : undefined;
    const directory = openSuite(path, session.gate);
    if (!part) requireSameProject("suite", path, directory.fingerprint, session);
    const cells = await runnableCells(directory.suite, session);
    await requireSameSetup(
      "suite",
      path,
      directory,
      cells.map(({ plan }) => plan),
      session,
    );
    return conductSuite(directory.resumed(session), part, cells, session, budget);
  }
  const suite = fresh();
  const cells = await runnableCells(suite, session);
  const origin = named !== undefined && isSuiteFile(named) ? slashed(relative(".", named)) : undefined;
  requireFolderOfBugs(suite, origin, session.project);
  requireLimits(suite, cells, origin, session);
  const started = new Date().toISOString();
  const part = session.shard && createDirectory("suite", suite, session, started);
  const directory = SuiteDirectory.create(session, { started, suite, overrides, origin }, part);
  return conductSuite(directory, part, cells, session, budget);
}

function openSuite(path: string, gate: Gate): SuiteDirectory {
  const directory = SuiteDirectory.open(path);
  gate.require(plansOf(directory.suite), path);
  return directory;
}

async function runnableCells(suite: Suite, session: SuiteSession): Promise<readonly Cell[]> {
  const { project } = session;
  // A damaged file is refused before the trials, not after them.
  readAccepted();
  readSaved();
  const cells = cellsOf(
    suite,
    (plan, varied) => requireTestable(plan, varied, project),
    (plan) => withDefaults(plan, project),
  );
  for (const { explore, plan } of cells) if (explore) explorerOf(plan, project);
  if (session.jobs !== undefined && !cells.some(isSimulated) && !runsSideBySide(cells, session))
    session.notify({
      kind: "warning",
      message: "--jobs has no effect: these real clusters run one at a time",
    });
  await requireQueue(session);
  return cells.map((cell) => {
    if (!isMeasured(cell) || cell.impossible !== undefined) return cell;
    return session.onlyMeasures
      ? measuring(cell, session)
      : { ...cell, plan: withMeasuredLoad(cell.plan, project) };
  });
}

/** Extra traffic can hide bugs, so only measuring runs get the steady load and the probes. */
function measuring(cell: Cell, { project }: SuiteSession): Cell {
  const metrics = COMPARED.map(({ name }) => name);
  return {
    ...cell,
    plan: withMeasuredLoad(withStudyLoad(cell.plan, metrics, project), project),
    isMeasuring: true,
  };
}

/** Makes the measuring runs of a night. They are neither recorded nor shown. */
function furtherRuns(directory: SuiteDirectory, session: SuiteSession): RunCells {
  const quiet: SuiteSession = {
    ...session,
    notify: (event) => event.kind === "warning" && session.notify(event),
  };
  return async (cells, seconds) => {
    const run = new SuiteRun(
      directory,
      cells.map((cell) => measuring(cell, session)),
      quiet,
      seconds,
    );
    // The night reviews what fails, so these runs need no conclusion of their own.
    await conduct(Object.assign(run, { conclude: async () => {} }), quiet).catch((error: unknown) => {
      if (!isInterrupted(session)) throw error;
    });
    return run.trials;
  };
}

function conductSuite(
  directory: SuiteDirectory,
  part: CampaignDirectory | undefined,
  cells: readonly Cell[],
  session: SuiteSession,
  budget: number | undefined,
): Promise<SuiteOutcome> {
  const { path, started } = directory;
  const own = part?.campaign.shard === undefined ? cells : shardOf(cells, part.campaign.shard);
  const due = session.storesNoPass ? own.map((cell): Cell => ({ ...cell, isContinued: true })) : own;
  const campaign = new SuiteRun(directory, due, session, budget);
  return conduct(campaign, session, {
    path,
    started,
    resume: resumeLine("suite", path, campaign.plans, session, flagsOfLimits(session)),
    replay(ledger) {
      const trials = directory.finished();
      for (const trial of trials) ledger.absorb(trial);
      return {
        seconds: trials.reduce((most, { elapsed }) => Math.max(most, elapsed), 0) / 1_000,
        cpuSeconds: 0,
      };
    },
    append: (trial) => directory.record(trial),
    finish: () => part && finishDirectory(part, campaign.plans, session),
  });
}

class SuiteRun implements Campaign<Trial, SuiteOutcome> {
  readonly plans: readonly PlanInput[];
  readonly budget: number | undefined;
  readonly jobs: number | undefined;
  readonly fewestJobs: number | undefined;
  /** How many of the jobs of a machine may be real clusters. */
  readonly #clusters: number;
  readonly #directory: SuiteDirectory;
  readonly #cells: readonly Cell[];
  /** The cells with all the seeds that the budget may reach. */
  readonly #due: readonly Cell[];
  readonly #session: SuiteSession;
  readonly #progress: SuiteProgress;
  readonly #trials = new Map<string, Trial>();
  readonly #counts = { valid: 0, invalid: 0, unknown: 0, broken: 0 };
  readonly #hunts = new Map<string, HuntedCell>();
  /** The trials that explore. One that is under way may have findings already. */
  readonly #explored: ExploredCell[] = [];
  next: () => Promise<void> | undefined = () => undefined;

  constructor(
    directory: SuiteDirectory,
    cells: readonly Cell[],
    session: SuiteSession,
    budget: number | undefined,
  ) {
    this.plans = plansOf(directory.suite);
    this.budget = budget;
    this.#clusters = runsSideBySide(cells, session) ? (session.jobs ?? MOST_CLUSTERS) : 1;
    ({ jobs: this.jobs, fewestJobs: this.fewestJobs } = jobsOf(directory.suite, cells, session));
    this.#directory = directory;
    this.#cells = cells;
    this.#due = cells.map((cell) =>
      cell.untilBudget && Number.isFinite(budget)
        ? { ...cell, seeds: { ...cell.seeds, length: Infinity } }
        : cell,
    );
    this.#session = session;
    this.#progress = new SuiteProgress(
      directory.suite,
      this.#due,
      readAccepted(),
      (event) => session.notify(event),
      (run, violations) => storedHeadline(run, violations, session.project),
    );
  }

  progress(estimate: number | undefined): Pick<Progress, "cells" | "secondsLeft"> {
    const exploring = this.#explored.filter(({ key }) => !this.#trials.has(key));
    const casesOf = (id: string): number | undefined =>
      exploring.findLast(({ cell }) => cell === id)?.cases() ?? this.#hunts.get(id)?.hunter.exploring.opening;
    return {
      cells: this.#progress.cells(casesOf),
      secondsLeft: this.#progress.isUniform ? estimate : undefined,
    };
  }

  stop(): void {
    this.#progress.stop();
  }

  get trials(): readonly Trial[] {
    return [...this.#trials.values()];
  }

  get tally(): Tally {
    const all = this.#due.reduce((sum, { seeds, impossible }) => sum + (impossible ? 0 : seeds.length), 0);
    const planned = Number.isFinite(all) ? all : undefined;
    const [done, { invalid, broken }] = [this.#trials.size, this.#counts];
    const exploring = this.#explored.filter(({ key }) => !this.#trials.has(key));
    const onlyExplores = exploring.length > 0 && done + exploring.length === planned;
    const cases = onlyExplores ? this.#explored.reduce((sum, cell) => sum + cell.cases(), 0) : undefined;
    return { done, planned, cases, invalid, broken };
  }

  sightingIn({ seen, run }: Trial): Sighted | undefined {
    const signatures = seen?.[0]?.violations.map(({ signature }) => signature);
    return signatures && { signatures, report: run && `${run}/report.html` };
  }

  absorb(trial: Trial): void {
    const earlier = this.#trials.get(keyOf(trial));
    if (earlier !== undefined) this.#counts[earlier.status]--;
    this.#counts[trial.status]++;
    this.#trials.set(keyOf(trial), trial);
    this.#progress.absorb(trial);
  }

  start(engine: Engine<Trial>): void {
    const { executor, spent, cutoff, begun } = engine;
    const { project, store, queue } = this.#session;
    const done = [...this.#trials.values()];
    const { path: campaign } = this.#directory;
    this.#session.notify({ kind: "cells", ids: this.#cells.map(({ id }) => id) });
    this.#progress.start();
    const isElsewhere = queue !== undefined || this.#clusters > 1;
    /** Otherwise a real run is made in this thread, since it mostly waits. */
    const runHere = async <Task, Result>(
      kind: TrialKind<Task, Result>,
      task: Task,
      key: string,
    ): Promise<Result> => {
      const report = (news: News): void => {
        if (typeof news === "string") return;
        if ("begun" in news) begun?.add({ ...news.begun, key });
        if ("warning" in news) this.#session.notify({ kind: "warning", message: news.warning });
      };
      const trial = () =>
        runTrial({ kind: kind.name, task, store, campaign }, [kind], project, { cutoff, report });
      return JSON.parse((await awaitTrial(trial, cutoff)).result);
    };
    const hands: Hands = {
      follow: (cell, trial) => this.#progress.follow(cell, trial),
      simulate: (plan) => executor.run(suiteTrial, plan),
      simulateAndKeep: (plan) => executor.run(keptSuiteTrial, plan),
      async perform(plan, key) {
        if (key !== undefined) return runHere(realSuiteTrial, plan, key);
        const again = await unlessOverdue(cutoff, (signal) =>
          runAndStore(plan, project, store, { signal, campaign }),
        );
        if (again === undefined) throw new OutOfTime();
        return keptOf(again);
      },
      failedBefore(key) {
        const before = begun?.failed.find((each) => each.key === key);
        const run = before && reopenRun(before.path, project);
        return run && { ...keptOf(run), plan: run.plan };
      },
      ...(isElsewhere && { performElsewhere: (plan, key) => executor.run(realSuiteTrial, plan, key) }),
      scenario: {
        simulate: async (task) => this.#admitted(task, await executor.run(scenarioTrial, task)),
        perform: async (task, key) =>
          isElsewhere
            ? this.#admitted(task, await executor.run(realScenarioTrial, task, key))
            : runHere(realScenarioTrial, task, key),
      },
      simulateDrawn: (task) => executor.run(drawnSuiteTrial, task),
      hunt: (cell) => this.#hunt(cell, done, engine),
      explore: (cell, seed) => {
        const explored = exploreCell(cell, seed, this.#session, engine);
        this.#explored.push(explored);
        return explored.done;
      },
      record: (trial) => (this.#hunts.get(trial.cell) ?? engine).record(trial),
      elapsed: () => Math.round(1_000 * spent().seconds),
    };
    this.next = schedule(this.#due, done, hands, executor, this.#clusters);
  }

  /** The plan in a worker's reply is data, and it will be run here. */
  #admitted<Result extends Decided<Attempt>>({ plan }: ScenarioTask, reply: Result): Result {
    const schema = this.#session.gate.allowing(Object.entries(plan)).schema("a worker's reply");
    return { ...reply, plan: { ...parse(schema, reply.plan, "a worker's reply"), place: plan.place } };
  }

  /** The simulated hunts of a suite share its budget. `before` has the trials from before the suite was resumed. */
  #hunt(cell: Cell, before: readonly Trial[], engine: Engine<Trial>): HuntedCell {
    const begun = this.#hunts.get(cell.id);
    if (begun !== undefined) return begun;
    const { first = 0 } = this.#directory.suite.matrices.find(({ name }) => name === cell.matrix) ?? {};
    const hunts = this.#due.filter((each) => each.hunt && isSimulated(each)).length;
    const seconds = engine.remaining();
    const budget = Number.isFinite(seconds) ? seconds / Math.max(1, hunts) : undefined;
    const done = before.filter((trial) => trial.cell === cell.id && trial.status !== "broken").length;
    const hunt = new HuntedCell(cell, { first, budget, done }, this.#session, engine);
    this.#hunts.set(cell.id, hunt);
    return hunt;
  }

  settle(): void {
    for (const hunt of this.#hunts.values()) hunt.settle();
  }

  save(): void {
    for (const hunt of this.#hunts.values()) hunt.save();
  }

  async conclude({ seconds }: Spent): Promise<SuiteOutcome> {
    const partial = (isInterrupted(this.#session) ? this.#explored : [])
      .map(({ soFar }) => soFar())
      .filter((trial) => trial.status === "invalid" && !this.#trials.has(keyOf(trial)));
    // The real clusters of a queue run on its workers.
    const realSeconds = this.#session.queue ? 0 : secondsForRealScripts(this.budget, seconds);
    const outcome = await concludeSuite(
      this.#directory,
      this.#cells,
      [...this.#trials.values(), ...partial],
      this.#session,
      // The user has confirmed these plans already.
      {
        realSeconds,
        budget: this.budget,
        runCells: furtherRuns(this.#directory, { ...this.#session, confirm: async () => {} }),
      },
    );
    this.#progress.revise(outcome);
    return outcome;
  }
}

/** The shards become one suite directory, as if it had run in one piece. */
export const suiteShards: Merging<Suite, Trial, SuiteOutcome> = {
  command: "suite",
  settings: ({ path }, gate) => openSuite(path, gate).suite,
  entry: () => Trial,
  join(suite, session, shards) {
    const parts = shards.map((shard) => {
      const directory = SuiteDirectory.open(shard.path);
      const [summary, trials] = [directory.outcome(SUITES), directory.finished()];
      if (summary === undefined)
        throw new UsageError(
          `${shard.path} has no summary.json; write it again with npx faultline suite --resume ${quote(shard.path)}`,
        );
      if (summary.done !== trials.length) throw shard.incomplete();
      return { directory, summary, trials };
    });
    const recorded = parts.flatMap(({ trials }) => trials);
    const tried = new Set(recorded.map(({ cell }) => cell));
    // The shards' machines decide which cells could be run, not this one.
    const leftOut = new Map(
      parts
        .flatMap(({ summary }) => summary.cells)
        .flatMap(({ id, impossible }) =>
          impossible === undefined || tried.has(id) ? [] : [[id, { impossible }]],
        ),
    );
    const cells = cellsOf(
      suite,
      () => {},
      (plan) => withDefaults(plan, session.project),
    ).map((cell) => ({ ...cell, ...leftOut.get(cell.id) }));
    const shown = new Set(canonical(cells, recorded).flatMap((trial) => (trial.run ? keyOf(trial) : [])));
    const adopted: Trial[] = [];
    return {
      absorb: (trial) => adopted.push(trial),
      runsOf(trial) {
        const paths = [trial, ...(trial.failures ?? [])].flatMap(({ run }) => run ?? []);
        return [...new Set(shown.has(keyOf(trial)) ? paths : [])].map((path) => ({
          path,
          repeat: trial.repeat ?? "",
        }));
      },
      async conclude() {
        const directories = parts.map(({ directory }) => directory);
        const merged = SuiteDirectory.merged(session, suite, originOfAll(shards).started, directories);
        const trials = canonical(cells, adopted);
        for (const trial of trials) merged.append(Trial, trial);
        for (const { path } of shards) adoptBugs(CampaignDirectory.open(path).store, session.store);
        const summaries = parts.map(({ summary }) => summary);
        const terms = { shards: summaries, runCells: furtherRuns(merged, session) };
        return withoutDrafts(summaries, session.store, () =>
          concludeSuite(merged, cells, trials, session, terms),
        );
      },
    };
  },
};

/** A killed night or shard has left only its trials and histories. The next night turns the failures among them into findings. */

import { relative } from "node:path";
import { slashed } from "../../../../cluster/files.ts";
import { unlessThrown } from "../../../../core/attempt.ts";
import { sumOf } from "../../../../core/statistics.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import type { Acceptance } from "../../../findings/accepted.ts";
import type { Project } from "../../../project/config.ts";
import { reasonOf } from "../../../run/best-effort.ts";
import { quote } from "../../../run/repeat-line.ts";
import { withDefaults } from "../../../run/resolve.ts";
import { CampaignFiles } from "../../../store/campaign-files.ts";
import { problemOf } from "../../../store/stored-json.ts";
import { reopenRun } from "../../executor/abandoned-run.ts";
import { type BegunRun, BegunRuns } from "../../executor/begun-runs.ts";
import { PAGE } from "../../output/files.ts";
import type { Session } from "../../session.ts";
import { SuiteDirectory } from "../directory.ts";
import { withFigures } from "../measured-night.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "../output.ts";
import { reviewSuite } from "../review.ts";
import { abandonedTrial } from "../scheduler.ts";
import { type Cell, cellsOf, plansOf, type Suite } from "../suite.ts";
import { canonical, findingsIn, summarize, type Unreadable } from "../summary.ts";
import { keyOf, type Trial } from "../trial.ts";
import { keptOf } from "../trial-kind.ts";
import { hasTrials, problemOfNight } from "../unreadable.ts";
import { nightsBeside } from "./appeared.ts";
import { heirAmong } from "./tonight.ts";

/** Concludes the killed nights of the suite as if a signal had ended them. Returns those for which that fails. */
export async function reviewKilledNights(
  tonight: SuiteDirectory,
  accepted: readonly Acceptance[],
  session: Session,
): Promise<readonly Unreadable[]> {
  // Tonight's code may differ from that of the trials, so the review must make no runs.
  const withoutRuns: Session = {
    ...session,
    gate: session.gate.allowing(plansOf(tonight.suite).flatMap((plan) => Object.entries(plan))),
    signal: AbortSignal.abort(),
    shrinkBudget: 0,
    notify() {},
  };
  const others = nightsBeside(tonight).filter((night) => night.name !== tonight.name);
  const last = others.find((night) => night.has(SUITES.file));
  const unfinished = others.filter((night) => !night.has(SUITES.file) || (night === last && lacksIds(night)));
  const shards = CampaignFiles.below(session.store, "campaigns").filter(
    (shard) =>
      !shard.has(SUITES.file) &&
      unlessThrown(() => SuiteDirectory.open(shard.path))?.suite.name === tonight.suite.name,
  );
  const unreviewed: Unreadable[] = [];
  for (const night of [...unfinished, ...shards].reverse())
    try {
      // A night that has written its page has also recorded its findings.
      if (!night.has(PAGE)) {
        if (!hasTrials(night) && (await BegunRuns.open(night.path, withoutRuns)).failed.length === 0)
          continue;
        const problem = problemOfNight(night) ?? problemOf(night.path, () => SuiteDirectory.open(night.path));
        if (problem !== undefined) throw new UsageError(problem);
      }
      const opened = unlessThrown(() => SuiteDirectory.open(night.path));
      if (opened && opened.started < tonight.started) {
        const project = withFormerNames(session.project, opened.suite, tonight.suite);
        await conclude(opened, accepted, { ...withoutRuns, project });
      }
    } catch (error) {
      const path = slashed(relative(".", night.path));
      unreviewed.push({
        kind: "night",
        path,
        problem: `the failures of the unfinished night ${path} cannot be reviewed: ${reasonOf(error)}`,
        remedy: `Remove that cause, or delete the night and its failures with: rm -r ${quote(path)}`,
      });
    }
  return unreviewed;
}

/** The project, in which a system that has got another name since the `former` suite also has its former name. */
function withFormerNames(project: Project, former: Suite, present: Suite): Project {
  const testsOf = (suite: Suite) =>
    cellsOf(suite, () => {}).map(({ id, plan }) => ({ id, system: plan.system }));
  const [tests, systems, systemFiles] = [testsOf(present), [...project.systems], { ...project.systemFiles }];
  for (const { id, system: name } of testsOf(former)) {
    const heir = systems.find((each) => each.name === heirAmong(tests, id));
    if (name === undefined || heir === undefined || systems.some((each) => each.name === name)) continue;
    systems.push({ ...heir, name });
    const file = systemFiles[heir.name];
    if (file !== undefined) systemFiles[name] = file;
  }
  return { ...project, systems, systemFiles };
}

/** A finished night has failures without ids if it has not reviewed them, as when its review has broken down. */
function lacksIds(night: CampaignFiles): boolean {
  const summary = night.outcome(SUITES);
  return summary !== undefined && findingsIn(summary).some(({ id, fails }) => id === "" && fails);
}

/** The failing real runs that the night did not live to record. Their histories are checked as `--resume` does. */
async function abandonedRuns(
  night: SuiteDirectory,
  finished: readonly Trial[],
  session: Session,
): Promise<readonly BegunRun[]> {
  const recorded = new Set(finished.filter(({ status }) => status !== "broken").map(keyOf));
  return (await BegunRuns.open(night.path, session)).failed.filter(({ key }) => !recorded.has(key));
}

function trialsOf({ key, path }: BegunRun, cells: readonly Cell[], { project }: Session): readonly Trial[] {
  const [seed, run] = [Number(key.split(" ").at(-1)), reopenRun(path, project)];
  return cells
    .filter(({ id }) => keyOf({ cell: id, seed }) === key)
    .map((cell) => abandonedTrial(cell, seed, { ...keptOf(run), plan: run.plan }, 0));
}

async function conclude(
  night: SuiteDirectory,
  accepted: readonly Acceptance[],
  session: Session,
): Promise<void> {
  const { path, suite, started, commit, overrides, methods } = night;
  const { gate, project } = session;
  const finished = unlessThrown(() => night.finished());
  if (finished === undefined) return;
  const abandoned = await abandonedRuns(night, finished, session);
  const failures = finished.filter(({ status }) => status === "invalid").length + abandoned.length;
  if (failures <= sumOf(night.outcome(INTERRUPTED_NIGHTS)?.cells.map(({ invalid }) => invalid) ?? [])) return;
  gate.require(plansOf(suite), path);
  const cells = cellsOf(
    suite,
    () => {},
    (plan) => withDefaults(plan, project),
  );
  const trials = canonical(cells, [
    ...finished,
    ...abandoned.flatMap((run) => trialsOf(run, cells, session)),
  ]);
  const reviewed = await reviewSuite(
    night,
    cells,
    trials,
    { accepted, isWhole: true, realSeconds: 0 },
    session,
  );
  if (night.outcome(SUITES) !== undefined) return;
  night.writeJson(INTERRUPTED_NIGHTS, {
    ...withFigures(summarize(suite, cells, trials, started, reviewed, true), suite, cells, trials, project),
    ...(commit && { commit }),
    ...(overrides && { overrides }),
    methods,
  });
}

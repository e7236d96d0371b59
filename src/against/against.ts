/** Runs a suite on a commit, A, and on the working tree, B, and compares the two. */
import { rmSync } from "node:fs";
import { join, relative } from "node:path";
import { asTask } from "../../core/runner/tasks.ts";
import { mergeScopes } from "../../core/scope.ts";
import { UsageError } from "../../core/usage-error.ts";
import { counted } from "../../reports/html/format.ts";
import { type Paths, writeSummary } from "../campaign/output/files.ts";
import { requireFolderOfBugs } from "../campaign/suite/bugs/other-folders.ts";
import { CheckoutRunner } from "../campaign/suite/commits/runner.ts";
import type { Round } from "../campaign/suite/commits/side.ts";
import { runRound } from "../campaign/suite/commits/side.ts";
import { commitsOf, prepareSides, remarkOnFork, type Subject } from "../campaign/suite/commits/sides.ts";
import {
  isNewInB,
  matchTests,
  relocated,
  remarksOn,
  type SideName,
  type Test,
} from "../campaign/suite/commits/tests.ts";
import { notChecked, settle, uncheckedIn } from "../campaign/suite/declarations.ts";
import { requireMeasurable } from "../campaign/suite/limits/declared.ts";
import { nameOfTest } from "../campaign/suite/scope.ts";
import { cellsOf } from "../campaign/suite/suite.ts";
import { Scratch } from "../checkout/scratch.ts";
import { comparison, isUnknown } from "../compare/comparison.ts";
import { SCRIPTS, unreachedIn } from "../compare/suites.ts";
import type { TrackedFinding } from "../findings/finding.ts";
import { adoptBugs, readBugs } from "../findings/set/bug-set.ts";
import { reasonOf } from "../run/best-effort.ts";
import { withDefaults } from "../run/resolve.ts";
import type { Complete } from "../settings/spellings.ts";
import { CampaignFiles } from "../store/campaign-files.ts";
import { shortHash } from "../store/commit.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { Course } from "./course.ts";
import { declarationsOf } from "./declarations.ts";
import { explainBugs } from "./findings.ts";
import { compareScripts, retiredSince } from "./known-bugs.ts";
import { COMPARISONS, type Outcome, SIDES, summaryOfOutcome } from "./outcome.ts";

export interface Request extends Subject {
  /** In seconds, without the builds. */
  readonly budget: number | undefined;
  /** Whether `--trials` has fixed the number of seeds. */
  readonly isFixed: boolean;
  /** The words of these flags. */
  readonly shrinkBudget: string | undefined;
  readonly page: string | undefined;
  readonly signal: AbortSignal;
  onProgress(line: string): void;
}

/** Rejects with UsageError, or with the reason of the signal if that comes before the first round. */
export async function compareWithCommit(request: Request): Promise<Outcome & Paths> {
  const { suite, store, signal, page } = request;
  const commits = commitsOf(request);
  const cells = cellsOf(suite, () => {}, completing(request));
  requireMeasurable(suite, cells);
  requireFolderOfBugs(suite, request.file, request.project);
  const attached = cells.find(({ plan }) => plan.place === "attached");
  if (attached !== undefined)
    throw new UsageError(
      `--against: ${attached.id} tests an attached cluster, which no checkout can change; run the suite before and after you deploy the change, and give both results to faultline compare`,
    );
  RunDirectory.requireWritable(store);
  for (const remark of remarkOnFork(request, commits)) request.warn(remark);
  const started = new Date();
  const scratch = new Scratch(request.repository.top, signal, Infinity);
  try {
    const sides = await prepareSides(request, commits, scratch);
    const directory = CampaignFiles.make(join(store, COMPARISONS.folder, suite.name), started.toISOString());
    const compared = await compareSides(request, commits, sides, directory.path).catch((error: unknown) => {
      if (error instanceof UsageError) rmSync(directory.path, { recursive: true, force: true });
      throw error;
    });
    const outcome = {
      ...compared,
      started: started.toISOString(),
      seconds: (Date.now() - started.getTime()) / 1_000,
    };
    directory.writeJson(COMPARISONS, outcome);
    return { ...outcome, ...writeSummary(directory, await summaryOfOutcome(outcome), page) };
  } finally {
    await scratch.close();
  }
}

function completing({ project }: Request): Complete {
  return (plan) => withDefaults(plan, project);
}

async function compareSides(
  request: Request,
  commits: Record<SideName, string>,
  sides: Awaited<ReturnType<typeof prepareSides>>,
  directory: string,
): Promise<Omit<Outcome, "started" | "seconds">> {
  const { repository, suite, file, budget, isFixed, shrinkBudget, store, signal, warn } = request;
  const { isDirty } = repository;
  const tops = { a: sides.a.copy.top, b: sides.b.copy.top };
  // A test that only the commit has must not reach a cluster that the working tree's suite has not named.
  const [tests, removed] = [[] as Test[], [] as string[]];
  for (const test of matchTests(sides.a.suite, sides.b.suite, completing(request), Object.values(tops)))
    if (test.cell.plan.place === "attached") removed.push(test.cell.id);
    else tests.push(test.onlyIn || isNewInB(test) ? relocated(test, tops, repository.top) : test);
  const runner = new CheckoutRunner(sides, directory, request);
  const course = new Course(tests, { maxSlowdown: suite.maxSlowdown, sides: SIDES, isFixed, budget }, runner);
  const trialsOf = (side: SideName) => course.done[side].flatMap(({ trials }) => trials);
  const doubt = await course.play().catch((error: unknown) => {
    if (signal.aborted) return "the comparison was interrupted";
    // What both sides have shown so far is still reported.
    if (error instanceof UsageError && trialsOf("b").some(({ status }) => status !== "broken"))
      return error.message;
    throw error;
  });
  const origin = file && relative(".", file);
  const { bugs } = readBugs(store);
  const retired = retiredSince(sides.a.copy.cwd, bugs);
  const scripts = await compareScripts(
    doubt ? [] : bugs,
    doubt ? [] : retired,
    tests,
    async (name, batches, fill) => {
      const order = {
        batches,
        store: join(directory, `scripts-${name}`),
        flags: ["--shrink-budget=0"],
        origin,
      };
      const side = await runner.turnTo(name, batches);
      let round: Round = { trials: [] };
      fill(order.store);
      await asTask(`running the scripts of known bugs on ${side.title}`, () =>
        runRound(side, order, (played) => {
          round = played;
        }),
      );
      return round;
    },
  );
  const { accepted, tracked, undecided } = await explainBugs(course, async (batches, record) => {
    if (doubt || Number(shrinkBudget) === 0) return;
    const flags = shrinkBudget === undefined ? [] : [`--shrink-budget=${shrinkBudget}`];
    const order = { batches, store: join(directory, "found"), flags, origin };
    await asTask("shrinking the failures of the working tree", async () =>
      runRound(await runner.turnTo("b", batches), order, record),
    ).catch((error: unknown) => signal.aborted || warn(`the failures were not shrunk: ${reasonOf(error)}`));
  });
  const { sections, scope, assessments, remarks } = course.compare(accepted);
  // A bug whose known script fails would be found a second time.
  const isNew = ({ signature }: TrackedFinding): boolean =>
    scripts.tracked.every((each) => each.signature !== signature);
  if (tracked.some(isNew)) adoptBugs(join(directory, "found"), store);
  const onlyInA = removed.map((what) => ({ what, why: `only in ${SIDES.a}` }));
  const ofRuns = mergeScopes(trialsOf("b").map((trial) => trial.scope));
  const moreTime = `Give ${budget === undefined ? "--budget 30m" : "a larger --budget"}`;
  const moreRuns = `${isFixed ? "Leave --trials out" : moreTime} to run more seeds.`;
  const declarations = [
    ...declarationsOf(assessments, suite, moreRuns, tests),
    ...course
      .unmeasured()
      .map((name) =>
        notChecked(
          { kind: "night", name },
          `the time ended before ${nameOfTest(name)} was measured`,
          `${moreTime}.`,
        ),
      ),
    ...scripts.declarations,
    ...(doubt ? [notChecked({ kind: "night", name: "incomplete" }, doubt, "Run the comparison again.")] : []),
  ];
  const state = settle(declarations);
  const rows = {
    ...comparison(
      "suites",
      `commit ${shortHash(commits.a)} "${repository.subjectOf(commits.a)}"`,
      `the working tree, at commit ${shortHash(commits.b)}${isDirty ? " with uncommitted changes" : ""}`,
      [...sections, { title: SCRIPTS, differences: scripts.rows }],
      {
        ...scope,
        notCompared: [...onlyInA, ...scope.notCompared, ...ofRuns.notCompared],
        notTried: ofRuns.notTried,
      },
    ),
    ...(doubt && { doubt }),
  };
  // A limit that no test has measured has no row that could explain the verdict.
  const unexplained = state === "unknown" && !isUnknown(rows) ? uncheckedIn(declarations)[0] : undefined;
  const compared = { ...rows, ...(unexplained && { doubt: unexplained.why }) };
  const shared = compared.worse ? [] : sides.a.copy.sharedWith(sides.b.copy);
  const ofIsolation = compared.worse ? undefined : sides.a.copy.doubtOfIsolation();
  const failing = course.newFailingTests(accepted);
  const unreached = doubt ? 0 : unreachedIn(sections);
  return {
    ...compared,
    ...(failing.length > 0 && { newFailingTests: failing }),
    remarks: [
      ...remarkOnFork(request, commits),
      ...(unreached > 0 && !compared.worse
        ? [`The time ran out before ${counted(unreached, "test")} had run on both sides. ${moreTime}.`]
        : []),
      ...(state === "unknown" && !doubt && unreached === 0
        ? new Set(uncheckedIn(declarations).map(({ step }) => step))
        : []),
      ...tests.flatMap(({ doubt: why }) => (why && why !== compared.doubt ? `Not compared: ${why}.` : [])),
      ...tests.flatMap(remarksOn),
      ...remarks,
      ...(doubt && compared.worse ? [`The result is incomplete: ${doubt}.`] : []),
      ...(shared.length > 0
        ? [
            `Both sides have run the same ${shared.join(" and the same ")}, whose code was therefore not compared.`,
          ]
        : []),
      ...(ofIsolation ? [`Not checked: ${ofIsolation}.`] : []),
      ...sides.lent.map(
        (name) => `The commit has no ${name}, so both sides have used the file of the working tree.`,
      ),
    ],
    name: suite.name,
    state,
    declarations,
    commits: { a: { hash: commits.a, isDirty: false }, b: { hash: commits.b, isDirty } },
    trials: { a: trialsOf("a").length, b: trialsOf("b").length },
    tracked: [...scripts.tracked, ...tracked.filter(isNew)],
    undecided,
  };
}

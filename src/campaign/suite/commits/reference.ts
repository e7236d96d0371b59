/** Gives a night the figures of its reference. The commit is checked out, built and run as side A of `--against` is. */

import { realpathSync, rmSync } from "node:fs";
import { join, relative } from "node:path";
import { isFile, slashed, statsOf } from "../../../../cluster/files.ts";
import { unlessThrown } from "../../../../core/attempt.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { layoutOf } from "../../../checkout/layout.ts";
import { Repository } from "../../../checkout/repository.ts";
import { Scratch } from "../../../checkout/scratch.ts";
import type { Methods } from "../../../metrics/methods.ts";
import { buildScriptIn } from "../../../project/package-manager.ts";
import { systemOf } from "../../../registry.ts";
import { outsidersOf } from "../../../run/origins.ts";
import { withDefaults } from "../../../run/resolve.ts";
import { byPath, type Settings } from "../../../settings/spellings.ts";
import { parseSettings } from "../../../settings/text.ts";
import { shortHash } from "../../../store/commit.ts";
import { gitRefusalIn } from "../../../store/git/refusal.ts";
import { currentSuite } from "../../../store/migrations/plans.ts";
import { readText } from "../../../store/settings-file.ts";
import type { SuiteDirectory } from "../directory.ts";
import { limitsOn } from "../limits/declared.ts";
import { type Seeds, Unavailable } from "../limits/race.ts";
import type { NightName } from "../limits/trend.ts";
import { matrixWith } from "../overrides.ts";
import type { SuiteSession } from "../session.ts";
import { isSimulated, parseSuite, plansOf, type Suite } from "../suite.ts";
import type { Trial } from "../trial.ts";
import { CheckoutRunner } from "./runner.ts";
import type { Round } from "./side.ts";
import { prepareSides, type Subject } from "./sides.ts";
import { namesOfSuite } from "./suite-file.ts";
import {
  type Batch,
  changesFrom,
  matchTests,
  relocated,
  type SideName,
  type Test,
  withOptionsOf,
} from "./tests.ts";

interface Ran {
  /** They have the ids of tonight's tests. */
  readonly trials: readonly Trial[];
  readonly methods: Methods | undefined;
  /** The time that the runs have taken, without the builds. */
  readonly seconds: number;
  /** For each test that could not run, the reason. */
  readonly refused: ReadonlyMap<string, string>;
}

/** Nothing is checked out before the first run. Throws Unavailable. */
export function openReference(
  revision: string,
  night: SuiteDirectory,
  session: SuiteSession,
): ReferenceCheckout {
  if (session.checkouts === undefined)
    throw new Unavailable(
      `a checkout of ${revision} cannot load systems that the calling program has defined`,
      "Put the systems into a config file, and give its path as `configFile`.",
    );
  const refusal = gitRefusalIn(".");
  if (refusal !== undefined) throw new Unavailable(refusal.why, refusal.remedy);
  try {
    return new ReferenceCheckout(Repository.around(".", "the suite"), revision, night, session);
  } catch (error) {
    throw unavailable(error, revision);
  }
}

export class ReferenceCheckout {
  readonly name: NightName;
  /** Whether tonight's code runs in a checkout too: on real clusters, or if a build may leave its result outside its checkout. */
  readonly runsTonight: boolean;
  readonly #subject: Subject;
  readonly #commits: Record<SideName, string>;
  readonly #tests: ReadonlyMap<string, Test>;
  readonly #plans: readonly PlanInput[];
  readonly #directory: string;
  readonly #signal: AbortSignal;
  #scratch: Scratch | undefined;
  #prepared: Promise<{ runner: CheckoutRunner; tops: Record<SideName, string> }> | undefined;
  #hasFailed = false;
  #checkedOutAt = Infinity;

  /** Throws Unavailable or UsageError. */
  constructor(
    repository: Repository,
    revision: string,
    { suite, origin, path }: SuiteDirectory,
    session: SuiteSession,
  ) {
    const { project, store, jobs, signal = new AbortController().signal } = session;
    const { build, allow = [] } = session.checkouts ?? {};
    const [a, b] = [repository.commitOf(revision), repository.commitOf("HEAD")];
    if (a === undefined || b === undefined)
      throw repository.isShallow
        ? new Unavailable(
            `the reference ${revision} is not in this clone, which is shallow`,
            "Get the history with `git fetch --unshallow --tags`, or with `fetch-depth: 0` in actions/checkout.",
          )
        : new Unavailable(`the reference ${revision} is no commit of this repository`);
    const warn = (message: string): void => session.notify({ kind: "warning", message });
    const file = origin && unlessThrown(() => realpathSync(origin));
    // A stored night or shard is data, so it cannot have a commit built that neither tonight's history nor its file has.
    if (!repository.isAncestor(a, b) && (!file || !readText(file).includes(revision)))
      throw new Unavailable(
        `the reference ${revision} is no ancestor of tonight's commit, and no suite file names it`,
      );
    const subject = { repository, project, suite, store, jobs, build, allow, warn, revision, set: [] };
    // The tests come with their settings, so the checkouts need no suite file.
    this.#subject = { ...subject, file: undefined, read: () => suite };
    const inRepository = slashed(relative(repository.top, file ?? ".."));
    const isInside = file && !inRepository.startsWith("../");
    const names = isInside ? namesOfSuite(repository, { a, b }, inRepository) : [];
    const versionAt = (commit: string) => suiteAt(commit, names, this.#subject);
    const earlier = versionAt(a);
    const later = isInside ? repository.between([a], b, names).toReversed() : [];
    if (earlier === undefined && later.length === 0 && origin !== undefined)
      warn(
        `no commit has ${origin}, so the reference runs tonight's tests, and no limit shows what an edited setting costs`,
      );
    const tests = oldestVersions(this.#subject, [
      () => earlier,
      ...later.map((commit) => () => unlessThrown(() => versionAt(commit))),
    ]);
    const systems = tests.map(({ cell }) => systemOf(cell.plan, project));
    const { ownFiles } = layoutOf(this.#subject, systems, undefined);
    const [lacking] = ownFiles.filter(
      (name) => isFile(join(repository.top, name)) && !repository.has(a, name),
    );
    if (lacking !== undefined)
      warn(`the reference has no ${lacking}, so it runs with the file of the working tree`);
    this.#tests = new Map(tests.map((test) => [test.cell.id, test]));
    this.#commits = { a, b };
    this.#directory = join(path, `reference-${shortHash(a)}`);
    this.#signal = signal;
    this.#plans = tests.map(({ cell }) => cell.plan);
    this.runsTonight =
      tests.some(({ cell }) => !isSimulated(cell)) ||
      build !== undefined ||
      systems.some((system) => system.build !== undefined) ||
      (buildScriptIn(".") !== undefined && outsidersOf(this.#plans, project, repository.top).length > 0);
    const commit = { hash: a, isDirty: false, subject: repository.subjectOf(a) };
    this.name = { started: repository.timeOf(a), commit };
  }

  /** For a test that the commit lacks, this has the options that the commit is lent, or the doubt that rules a comparison out. */
  testOf(id: string): Test {
    return this.#tests.get(id) as Test;
  }

  /** Side A is the commit, and B is tonight's code. Rejects with Unavailable. */
  async run(side: SideName, wanted: readonly Seeds[], seconds: number): Promise<Ran> {
    try {
      this.#prepared ??= this.#prepare();
      const { runner, tops } = await this.#prepared;
      const batches = wanted.map(
        ({ contest, ...seeds }): Batch => ({
          ...seeds,
          isMeasuring: true,
          test: relocated(this.testOf(contest.cell.id), tops, this.#subject.repository.top),
        }),
      );
      const began = runner.spent();
      let round: Round = { trials: [] };
      runner.announce(batches);
      await runner.run(side, batches, seconds, (ran) => {
        round = ran;
      });
      const { trials, summary } = round;
      this.#hasFailed ||= side === "b" && trials.some(({ status }) => status === "invalid");
      const refused = (summary?.cells ?? []).flatMap(({ id, impossible, valid }) => {
        const reason =
          impossible ?? trials.find(({ cell, status }) => cell === id && status === "broken")?.summary;
        return reason === undefined || valid > 0 ? [] : [[id, reason.split("\n")[0] as string] as const];
      });
      return {
        trials,
        methods: summary?.methods,
        refused: new Map(refused),
        seconds: runner.spent() - began,
      };
    } catch (error) {
      throw unavailable(error, this.#subject.revision);
    }
  }

  /** Whether the file was written after the commit was checked out. */
  hasWritten(file: string): boolean {
    return (statsOf(file)?.ctimeMs ?? 0) >= this.#checkedOutAt;
  }

  async close(): Promise<void> {
    try {
      // What the commit's build has left outside its checkout, such as a tagged image, becomes tonight's again.
      const { runner } = (this.runsTonight && (await this.#prepared?.catch(() => undefined))) || {};
      const batches = [...this.#tests.values()].map((test) => ({ test, first: 0, seeds: 0 }));
      await runner?.turnTo("b", batches);
    } catch (error) {
      if (!this.#signal.aborted && !(error instanceof UsageError)) throw error;
      this.#subject.warn(
        "the last build was that of the reference, so build your project again before you test it",
      );
    } finally {
      await this.#scratch?.close();
      if (!this.#hasFailed) rmSync(this.#directory, { recursive: true, force: true });
    }
  }

  async #prepare() {
    this.#checkedOutAt = Date.now();
    this.#scratch = new Scratch(this.#subject.repository.top, this.#signal, Infinity);
    const subject = { ...this.#subject, plans: this.#plans };
    const sides = await prepareSides(subject, this.#commits, this.#scratch, this.runsTonight);
    const doubt = sides.a.copy.doubtOfIsolation();
    if (doubt !== undefined) subject.warn(`not checked for the reference: ${doubt}`);
    const runner = new CheckoutRunner(sides, this.#directory, { ...this.#subject, onProgress() {} });
    return { runner, tops: { a: sides.a.copy.top, b: sides.b.copy.top } };
  }
}

function unavailable(error: unknown, revision: string): unknown {
  if (!(error instanceof UsageError)) return error;
  return new Unavailable(
    `the reference ${revision} gives no figures: ${error.message.replace(/^--against: /, "")}`,
  );
}

/**
 * Tonight's tests with limits. Side A of each is from the first of the suite's `versions` that has the test, so that an edit
 * of an option in a test which is younger than the reference is noticed too. Throws UsageError.
 */
function oldestVersions({ suite, project }: Subject, versions: readonly (() => Suite | undefined)[]): Test[] {
  const read = new Map<number, Suite | undefined>([[versions.length, suite]]);
  const matched = new Map<string, readonly Test[]>();
  const versionAt = (i: number): Suite | undefined =>
    (read.has(i) ? read : read.set(i, versions[i]?.())).get(i);
  const testsIn = (older: number, newer: number): readonly Test[] => {
    const [key, a, b] = [`${older} ${newer}`, versionAt(older), versionAt(newer)];
    if (a && b && !matched.has(key))
      matched.set(
        key,
        matchTests(a, b, (plan) => withDefaults(plan, project)).filter(({ onlyIn }) => onlyIn !== "a"),
      );
    return matched.get(key) ?? [];
  };
  /** Follows a test from version to version, so that it is recognized after a rename and a later edit. */
  const traced = (id: string, version: number): Test | undefined => {
    const forms: Test[] = [];
    for (let older = 0; older < version; older++) {
      const test = testsIn(older, version).find(({ cell }) => cell.id === id);
      if (test?.edits !== undefined) {
        const first = traced(test.edits.id, older);
        return first ? { ...first, ...test, a: withOptionsOf(first.a, test.a) } : test;
      }
      if (test !== undefined) forms.push(test);
    }
    // The test that has gone in the same commit may have had other options in any earlier version.
    const last = forms.at(-1);
    return last?.mayBeRenamed ? { ...last, doubt: forms.find(({ doubt }) => doubt)?.doubt } : last;
  };
  return testsIn(versions.length, versions.length)
    .filter(({ cell }) => limitsOn(cell, suite).length > 0)
    .map((test) => traced(test.cell.id, versions.length) ?? test);
}

/**
 * The commit's version of the suite's file, unless the commit has none of that file's `names`. It gets what tonight's flags
 * have changed, which is where tonight's suite differs from its own file. Throws UsageError.
 */
function suiteAt(
  commit: string,
  names: readonly string[],
  { repository, suite }: Subject,
): Suite | undefined {
  const [name = "", former] = [names[0], names.find((each) => repository.has(commit, each))];
  const text = former && repository.textOf(commit, former);
  if (text === undefined) return undefined;
  const read = (content: string, source: string): Suite => {
    const { $schema: _, ...fields } = Object(parseSettings(content, source));
    const parsed = parseSuite(currentSuite(fields), source);
    return { ...parsed, matrices: parsed.matrices.filter(({ scenarios }) => scenarios === undefined) };
  };
  const [earlier, own] = [read(text, `its ${former}`), read(readText(join(repository.top, name)), name)];
  const sets = new Map(
    own.matrices.map((matrix) => [
      matrix.name,
      changesFrom(matrix.base, suite.matrices.find((each) => each.name === matrix.name)?.base ?? {}),
    ]),
  );
  const base = byPath([earlier.base, changesFrom(own.base, suite.base)]) as Suite["base"];
  const matrices = earlier.matrices.map((matrix) => {
    const settings: Settings = sets.get(matrix.name) ?? Object.assign({}, ...sets.values());
    return matrixWith(matrix, settings as Suite["base"]);
  });
  const version = { ...earlier, base, matrices };
  // An invalid test is an error of this version, and not of the tests that are matched with it.
  plansOf(version);
  return version;
}

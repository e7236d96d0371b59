/**
 * Checks out and builds both sides. The working tree is copied and built like the commit, so that a forgotten build cannot
 * hide a change, and so that the user can go on editing.
 */
import { existsSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { isInside, slashed } from "../../../../cluster/files.ts";
import { unlessThrown } from "../../../../core/attempt.ts";
import type { PlanInput } from "../../../../core/plan.ts";
import { asTask } from "../../../../core/runner/tasks.ts";
import { UsageError } from "../../../../core/usage-error.ts";
import { type Invocation, layoutOf } from "../../../checkout/layout.ts";
import type { Repository } from "../../../checkout/repository.ts";
import { type Scratch, Untestable } from "../../../checkout/scratch.ts";
import { copyFiles, copyUncommitted } from "../../../checkout/uncommitted.ts";
import { type Recipe, WorkingCopy } from "../../../checkout/working-copy.ts";
import { findConfig } from "../../../project/load.ts";
import { systemOf } from "../../../registry.ts";
import { outsidersOf } from "../../../run/origins.ts";
import { quote } from "../../../run/repeat-line.ts";
import { withDefaults } from "../../../run/resolve.ts";
import { shortHash } from "../../../store/commit.ts";
import { plansOf, type Suite } from "../suite.ts";
import { type Side, untestable } from "./side.ts";
import { namesOfSuite } from "./suite-file.ts";
import type { SideName } from "./tests.ts";

export interface Subject extends Invocation, Pick<Recipe, "build" | "warn"> {
  /** The word of `--against`. */
  readonly revision: string;
  readonly store: string;
  /** The suite of the working tree as the flags change it, and its file unless it is built in. */
  readonly suite: Suite;
  readonly file: string | undefined;
  /** The plans of the tests that will run, if those are not all of the suite. */
  readonly plans?: readonly PlanInput[];
  /** Reads another form of that file, and applies the same flags. Throws UsageError. */
  read(file: string): Suite;
}

/** The hashes of A, and of the commit on which the working tree is based. Throws UsageError. */
export function commitsOf({ repository, revision }: Subject): Record<SideName, string> {
  const [a, b] = [revision, "HEAD"].map((each) => repository.commitOf(each));
  if (b === undefined)
    throw new UsageError("--against: this repository has no commit; commit the project first");
  if (a === undefined)
    throw new UsageError(`--against: ${quote(revision)} ${whyMissing(revision, repository)}`);
  return { a, b };
}

/** What the commit has gained since the working tree forked from it looks like a change of the working tree. */
export function remarkOnFork(
  { repository, revision }: Subject,
  { a, b }: Record<SideName, string>,
): string[] {
  const fork = repository.mergeBase(a, b);
  return fork === undefined || fork === a
    ? []
    : [
        `The working tree lacks some commits of ${quote(revision)}, so a difference may come from those. To compare only your change, merge them first, or give --against ${shortHash(fork)}.`,
      ];
}

function whyMissing(revision: string, repository: Repository): string {
  if (repository.commitOf(`origin/${revision}`))
    return `is no local branch; write ${quote(`origin/${revision}`)}`;
  return repository.isShallow
    ? "is not in this clone, which is shallow; get the rest with git fetch --unshallow origin '+refs/heads/*:refs/remotes/origin/*', or with fetch-depth: 0 in actions/checkout"
    : "is no commit of this repository; correct it, or get it with git fetch";
}

/**
 * `lent` are the files of the working tree that the commit lacks, and has been given. Unless the caller `needsB`, A stands
 * in for B. Rejects with UsageError.
 */
export async function prepareSides(
  subject: Subject,
  commits: Record<SideName, string>,
  scratch: Scratch,
  needsB = true,
) {
  const { repository, project, suite, file, build, store } = subject;
  const { top } = repository;
  const layout = layoutOf(
    subject,
    plansOf(suite).map((plan) => systemOf(plan, project)),
    file,
  );
  const ownFiles = layout.ownFiles.filter(
    (name) => isInside(top, resolve(top, name)) && existsSync(join(top, name)),
  );
  const plans = subject.plans ?? plansOf(suite);
  const outsiders = outsidersOf(plans, project, top);
  const hasContainers = plans.some(
    (plan) => unlessThrown(() => withDefaults(plan, project).place) === "docker",
  );
  const warnings = new Set<string>();
  const warn = (message: string) => warnings.has(message) || (warnings.add(message) && subject.warn(message));
  let lent: string[] = [];
  const suiteIn = (side: Side): Suite => {
    const name = file && relative(top, resolve(file));
    if (!name || !ownFiles.includes(name)) return suite;
    try {
      if (side.name === "b" || !lent.includes(name)) return subject.read(join(side.copy.top, name));
      const former = namesOfSuite(repository, commits, slashed(name)).find((each) =>
        repository.has(commits.a, each),
      );
      if (former === undefined) return redirected(side);
      lent = lent.filter((each) => each !== name);
      return subject.read(join(side.copy.top, former));
    } catch (error) {
      throw error instanceof UsageError
        ? untestable(side, new Untestable(`its suite cannot be read: ${error.message}`))
        : error;
    }
  };
  /** The commit may also lack the scenarios of a suite that it lacks, so it gets the suite as B has read it. */
  const redirected = ({ copy }: Side): Suite =>
    JSON.parse(JSON.stringify(suite).replaceAll(`"${top}/`, () => `"${copy.top}/`));
  const prepared = async (
    name: SideName,
    title: string,
    amend: (copy: WorkingCopy) => void,
    sibling?: Side,
  ): Promise<Side> => {
    const copy = new WorkingCopy(
      name,
      { ...layout, build, store: resolve(store), outsiders, hasContainers, warn },
      repository,
      scratch,
    );
    const side = { name, title, copy, suite };
    return asTask(`building ${title}`, async () => {
      await copy.prepare(commits[name], () => amend(copy), sibling?.copy);
      if (name === "a" || !repository.isDirty) copy.ignoreOwnChanges();
      const own = suiteIn(side);
      await copy.survey(subject.plans ?? plansOnSide(own, sibling?.suite ?? suite));
      return { ...side, suite: own };
    }).catch((error: unknown) => Promise.reject(untestable(side, error)));
  };
  const a = await prepared("a", `commit ${shortHash(commits.a)}`, (copy) => {
    const hasConfig = existsSync(copy.cwd) && findConfig(copy.cwd) !== undefined;
    const replaced = hasConfig && join(layout.folder, findConfig(".") ?? "");
    lent = ownFiles.filter((name) => name !== replaced && !existsSync(join(copy.top, name)));
    copyFiles(top, copy.top, lent);
  });
  const b = !needsB
    ? a
    : await prepared(
        "b",
        "the working tree",
        (copy) => {
          copyUncommitted(repository, commits.b, copy.top, resolve(store));
          copyFiles(top, copy.top, ownFiles);
        },
        a,
      );
  for (const [side, other] of needsB
    ? ([
        [a, b],
        [b, a],
      ] as const)
    : [[a, undefined] as const])
    try {
      side.copy.requireOwnCode(other?.copy);
    } catch (error) {
      throw untestable(side, error);
    }
  return { a, b, lent: [...new Set(lent)] };
}

/** A test that only the other side's suite has runs on this side too. */
function plansOnSide(own: Suite, other: Suite): PlanInput[] {
  const matrices = other.matrices.filter(({ name }) => own.matrices.every((each) => each.name !== name));
  return [own, { ...other, matrices }].flatMap((suite) => plansOf(suite));
}

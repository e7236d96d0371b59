/** Bisects a finding in the repository of the working directory. */

import { realpathSync } from "node:fs";
import { join, resolve } from "node:path";
import { isInside, slashed } from "../../cluster/files.ts";
import type { PlanInput } from "../../core/plan.ts";
import { asTask } from "../../core/runner/tasks.ts";
import { UsageError } from "../../core/usage-error.ts";
import { SUITES } from "../campaign/suite/output.ts";
import { type Invocation, layoutOf } from "../checkout/layout.ts";
import type { Repository } from "../checkout/repository.ts";
import { Scratch } from "../checkout/scratch.ts";
import type { FindingRecord } from "../findings/records.ts";
import { reproducersIn } from "../findings/records.ts";
import { trustedShareOf } from "../findings/reproducer.ts";
import { systemOf } from "../registry.ts";
import { outsidersOf } from "../run/origins.ts";
import type { Bisection } from "../store/bisection.ts";
import { problemsOn } from "../store/campaign-files.ts";
import { shortHash } from "../store/commit.ts";
import { appearanceOf } from "./nights.ts";
import { type Bounds, type Start, type Step, search } from "./search.ts";
import { type Setup, Tester } from "./tester.ts";

export interface Request extends Invocation, Pick<Setup, "record" | "build" | "seed" | "trials" | "warn"> {
  readonly store: string;
  /** The settings of the finding in the working tree. */
  readonly given: PlanInput;
  /** The words of these flags. */
  readonly good: string | undefined;
  readonly bad: string | undefined;
  /** The limit for each installation, build or test of a commit. */
  readonly timeoutSeconds: number;
  readonly signal: AbortSignal;
  onStep(step: Step): void;
}

export interface Bisected {
  readonly bisection: Bisection;
  readonly bounds: Bounds;
}

/** Resolves to undefined if no commit shows the bug. Rejects with UsageError, or with the reason of the signal. */
export async function bisect(request: Request): Promise<Bisected | undefined> {
  const { record, repository, signal, timeoutSeconds, onStep } = request;
  if (record.backend === "attached")
    throw new UsageError(`${record.id} was found on an attached cluster, which no checkout can change`);
  const start = startOf(request);
  const setup = setupOf(request, start);
  const scratch = new Scratch(repository.top, signal, timeoutSeconds);
  try {
    const tester = new Tester(setup, repository, scratch);
    const bounds = await search(start, repository, async (question) => {
      const answer = await asTask(`building and testing commit ${shortHash(question.commit)}`, () =>
        tester.ask(question),
      );
      onStep({ ...question, ...answer });
      return answer;
    });
    if (bounds === undefined) {
      const at = appearanceOf(record, request.store)?.at;
      if (at?.isDirty)
        request.warn(
          `the night that first showed ${record.id} had uncommitted changes on top of commit ${shortHash(at.hash)}, so the bug may be in no commit`,
        );
      return undefined;
    }
    const named = (hash: string) => ({ hash, subject: repository.subjectOf(hash) });
    const commit = { ...named(bounds.bad.commit), files: repository.filesOf(bounds.bad.commit) };
    return { bounds, bisection: { commit, others: bounds.between.map(named), isOpen: "open" in bounds } };
  } finally {
    await scratch.close();
  }
}

/** A night may have had uncommitted changes, or a commit that was rewritten since, so HEAD stands in for its commit. */
function startOf({ record, store, repository, warn, ...flags }: Request): Start {
  const required = (flag: string, revision: string): string => {
    const commit = repository.commitOf(revision);
    if (commit !== undefined) return commit;
    throw new UsageError(
      `${flag}: ${revision} is no commit of this repository; correct it, or ${fetching(repository)}`,
    );
  };
  const head = repository.commitOf("HEAD");
  if (head === undefined) throw new UsageError("this repository has no commit; commit the project first");
  // A store is data, so it must not choose another branch's code to be built and run.
  const isOwn = (hash: string): boolean => repository.isAncestor(hash, head);
  const recorded = (hash: string | undefined): string | undefined => {
    if (hash === undefined || isOwn(hash)) return hash;
    const remedy = repository.commitOf(hash)
      ? "pull it, or name it with --good or --bad"
      : fetching(repository);
    warn(`commit ${shortHash(hash)} of a night is not in the history of HEAD; ${remedy}`);
    return undefined;
  };
  const [best] = reproducersIn(record);
  if (best === undefined)
    throw new UsageError(`${record.id} has no stored plan; run the search that found it again`);
  for (const problem of problemsOn(store, SUITES)) warn(`${problem}; the commits of that night are not used`);
  const appeared = appearanceOf(record, store);
  const good = flags.good === undefined ? recorded(appeared?.after?.hash) : required("--good", flags.good);
  const measured = [best.commit?.hash ?? []].flat().filter(isOwn);
  const known =
    flags.bad === undefined
      ? [recorded(appeared?.at.hash) ?? [], measured, head].flat()
      : [required("--bad", flags.bad)];
  const isAfter = (commit: string): boolean =>
    good !== undefined && ![undefined, commit].includes(repository.mergeBase(good, commit));
  const bad = flags.good === undefined ? known : known.filter(isAfter);
  if (bad.length === 0)
    throw new UsageError(
      `--good: ${flags.good} is not before ${flags.bad ?? "HEAD"}; name an earlier commit`,
    );
  return { bad, good, share: trustedShareOf(best) };
}

function fetching({ isShallow }: Repository): string {
  return `get it with git fetch${isShallow ? " --unshallow" : ""}`;
}

function setupOf(request: Request, { bad }: Start): Setup {
  const { repository, project, set, build, seed, trials, warn } = request;
  const here = realpathSync(".");
  const layout = layoutOf(request, [systemOf(request.record, project)], request.record.suite?.file);
  const isCommitted = (file: string): boolean =>
    isInside(repository.top, resolve(here, file)) &&
    bad.some((commit) => repository.has(commit, slashed(join(layout.folder, file))));
  const { suite, patterns } = request.record;
  // Without a suite file, every commit gets the settings that the finding was seen with.
  const record: FindingRecord = {
    ...request.record,
    suite: suite && isCommitted(suite.file) ? suite : undefined,
  };
  // `--set` may leave out the start of a path.
  const fixed = [...set, ...(suite?.set ?? [])].map((text) => `.${text.split("=")[0]}=`);
  const isFree = (setting: string): boolean => !fixed.some((path) => `.${setting}`.includes(path));
  const settings = (record.suite && patterns[0]?.settings.filter(isFree)) ?? [];
  const plans = [{ ...request.given, place: record.backend }];
  // Completing a plan would run the system's build in the working tree.
  const outsiders = outsidersOf(layout.code === "project" ? plans : [], project, repository.top);
  return {
    ...layout,
    store: resolve(request.store),
    outsiders,
    hasContainers: record.backend === "docker",
    plans,
    record,
    build,
    settings,
    seed,
    trials,
    warn,
  };
}

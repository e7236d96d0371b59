/**
 * The search for the commit that brought a bug. A failure proves that the bug is there, but passes only make its absence
 * likely, and before a change of timing it may have been much rarer. So passes merely steer the search. The commits that
 * bound its result are tested again, for a far rarer bug, and if that shows it, the search goes on without the earlier passes.
 */

import type { Repository } from "../checkout/repository.ts";
import type { Presence } from "../findings/presence.ts";

export interface Question {
  readonly commit: string;
  /** How many times rarer than recorded the bug is assumed to be. */
  readonly rarity: number;
  /** Whether the result rests on the answer. */
  readonly isFinal: boolean;
}

export type Answer = Pick<Presence, "state" | "runs" | "counted" | "needed" | "explored" | "why">;
export type Step = Question & Answer;

export interface Start {
  /** The commits that may have the bug. The search begins at the first that does. */
  readonly bad: readonly string[];
  /** A commit that may lack it. */
  readonly good: string | undefined;
  /** The share of its runs in which the reproducer is trusted to fail. */
  readonly share: number;
}

export interface Bounds {
  /** The oldest commit that has shown the bug. */
  readonly bad: Step;
  /** The last answers of the newest commits before it that lack the bug. */
  readonly good: readonly Step[];
  /** The commits between them, newest first. Without `good`, there are none. */
  readonly between: readonly string[];
  /** Set if any commit before `bad` may have the bug too. `step` is the answer that leaves this open. */
  readonly open?: { readonly step?: Step | undefined };
}

/** The least rarity of a final question. */
const FINAL_RARITY = 10;
/** It also assumes that the bug is so many times rarer than the runs at the oldest bad commit suggest. */
const FINAL_MARGIN = 3;
/** How many commits may prove untestable before the search settles for a range. */
const MOST_SKIPS = 20;

/** Resolves to undefined if none of `start.bad` shows the bug. */
export async function search(
  start: Start,
  repository: Repository,
  ask: (question: Question) => Promise<Answer>,
): Promise<Bounds | undefined> {
  const steps = new Map<string, Step>();
  let rarity = 1;
  const test = async (commit: string, final?: number): Promise<Step> => {
    const question = { commit, rarity: final ?? rarity, isFinal: final !== undefined };
    const step = { ...question, ...(await ask(question)) };
    steps.set(commit, step);
    return step;
  };
  const having = (state: Answer["state"]): string[] =>
    [...steps.values()].flatMap((step) => (step.state === state ? step.commit : []));

  let found: Step | undefined;
  for (const commit of new Set(start.bad)) if (found?.state !== "there") found = await test(commit);
  if (found?.state !== "there") return undefined;
  let bad = found;
  const earlier = stepsBack(start.good, bad.commit, repository);

  for (;;) {
    const isBefore = (commit: string): boolean => repository.isAncestor(commit, bad.commit);
    const good = repository.newestOf(having("gone").filter(isBefore));
    const skipped = having("unknown").filter(isBefore);
    const isUntested = (commit: string): boolean => !steps.has(commit) && isBefore(commit);
    // A bug that is gone on another branch may have been fixed before the two parted, and have come back since.
    const forks = having("gone").flatMap((commit) => repository.mergeBase(commit, bad.commit) ?? []);
    // Untestable commits come in stretches, so those after them go first.
    const next =
      skipped.length >= MOST_SKIPS
        ? undefined
        : (forks.find(
            (fork) => isUntested(fork) && !good.some((each) => repository.isAncestor(fork, each)),
          ) ??
          (good.length === 0 ? earlier.find(isUntested) : undefined) ??
          repository.midpoints([...good, ...skipped], bad.commit).find(isUntested) ??
          repository.midpoints(good, bad.commit).find(isUntested));
    const finalRarity = Math.max(FINAL_RARITY, FINAL_MARGIN * bad.runs * start.share);
    if (next !== undefined) {
      // A pass of the only parent would end the search, so it is not built and started twice.
      const isParent = repository.between([next], bad.commit).length === 1;
      const step = await test(next, isParent ? finalRarity : undefined);
      if (step.state === "there") bad = step;
      continue;
    }
    if (good.length === 0)
      return { bad, good: [], between: [], open: { step: steps.get(repository.newestOf(skipped)[0] ?? "") } };
    const answers = good.map((commit) => steps.get(commit) as Step);
    const doubted = answers.find(({ isFinal }) => !isFinal);
    if (doubted === undefined)
      return { bad, good: answers, between: repository.between(good, bad.commit).slice(1) };
    const step = await test(doubted.commit, finalRarity);
    if (step.state === "unknown") return { bad, good: [], between: [], open: { step } };
    if (step.state === "gone") continue;
    bad = step;
    rarity = Math.max(rarity, step.runs * start.share);
    for (const commit of having("gone")) steps.delete(commit);
  }
}

/** Where to look for a commit without the bug: at `good`, and then twice as far back each time, up to the first commit. */
function stepsBack(good: string | undefined, bad: string, repository: Repository): readonly string[] {
  const line = repository.lineOf((good && repository.mergeBase(good, bad)) ?? bad);
  return line.filter((_, i) => (i & (i - 1)) === 0 || i === line.length - 1);
}

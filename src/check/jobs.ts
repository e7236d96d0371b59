/** Shares the work of checkers that decide objects separately among threads. */

import { type Checker, type Divisible, isDivisible, type PartialCheck } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import { closePool, workerPool } from "../campaign/executor/pool.ts";
import type { SettleTask } from "./check-worker.ts";
import type { CheckRequest } from "./request.ts";
import { type CheckerSource, checkersOf } from "./source.ts";

/** Steps that are taken before threads are started: some tenths of a second. */
const PATIENCE = 200_000;

interface Work extends Partial<Pick<CheckRequest, "project" | "sources">> {
  readonly history: History;
  readonly source: CheckerSource;
  /** Those of the source come first. */
  readonly checkers: readonly Checker[];
}

/** The same checkers, some of which know already what they will find: their verdicts are the same as without help. */
export async function withHelp(work: Work, steps: number, jobs: number): Promise<readonly Checker[]> {
  if (jobs < 2) return work.checkers;
  const divisible = checkersOf(work.source, work.project).length;
  const helped: Checker[] = [];
  for (const [i, checker] of work.checkers.entries()) {
    const share = Math.floor(steps / work.checkers.length);
    helped.push(
      i < divisible && isDivisible(checker)
        ? await help(checker, { ...work, position: i, share, jobs })
        : checker,
    );
  }
  return helped;
}

interface Share extends Work {
  readonly position: number;
  readonly share: number;
  readonly jobs: number;
}

async function help(checker: Divisible, share: Share): Promise<Checker> {
  let partial: PartialCheck;
  try {
    partial = checker.begin(share.history, PATIENCE);
  } catch {
    // It fails again where all checkers are run, and there it is told.
    return checker;
  }
  // One object that takes long needs no help from others.
  if (partial.open.length > 1) await settle(partial, share);
  return { name: checker.name, check: (_, budget) => partial.verdict(budget) };
}

async function settle(
  partial: PartialCheck,
  { sources = {}, source, position, share, jobs }: Share,
): Promise<void> {
  const { open, size } = partial;
  const threads = Math.min(jobs, open.length);
  const pool = workerPool("src/check/check-worker", threads);
  const steps = Math.floor(share / size);
  const waiting = open.values();
  const lane = async (): Promise<void> => {
    for (const part of waiting) {
      const { object } = part;
      const excerpt = part.excerpt();
      const task: SettleTask = { sources, source, checker: position, object, excerpt, steps };
      try {
        partial.settle(object, await pool.run(task));
      } catch {
        // What nobody settles is checked here in the end, which reports the error.
      }
    }
  };
  await Promise.all(Array.from({ length: threads }, lane)).finally(() => closePool(pool));
}

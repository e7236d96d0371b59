/** Shares the work of checkers that decide objects separately among threads. */

import { type Checker, type Divisible, isDivisible, type PartialCheck } from "../../core/checker.ts";
import type { History } from "../../core/history/history.ts";
import type { SettleTask } from "./settle-task.ts";
import type { CheckerSource } from "./source.ts";

/** How many steps are taken before threads are started. That is some tenths of a second. */
const PATIENCE = 200_000;

interface Work {
  readonly history: History;
  readonly source: CheckerSource;
  /** Those of the source come first. */
  readonly checkers: readonly Checker[];
}

/**
 * Returns the same checkers, after worker threads have decided their slow parts. The verdicts are the same as without
 * threads.
 */
export async function withHelp(work: Work, steps: number, jobs: number): Promise<readonly Checker[]> {
  if (jobs < 2 || "checker" in work.source) return work.checkers;
  const helped: Checker[] = [];
  for (const [i, checker] of work.checkers.entries()) {
    const share = Math.floor(steps / work.checkers.length);
    helped.push(isDivisible(checker) ? await help(checker, { ...work, position: i, share, jobs }) : checker);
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
    // It fails again when all checkers are run, and is reported there.
    return checker;
  }
  // Threads do not help with a single slow object.
  if (partial.open.length > 1) await settle(partial, share);
  return { name: checker.name, check: (_, budget) => partial.verdict(budget) };
}

async function settle(partial: PartialCheck, { source, position, share, jobs }: Share): Promise<void> {
  const { closePool, workerPool } = await import("../campaign/executor/pool.ts");
  const { open, size } = partial;
  const threads = Math.min(jobs, open.length);
  const pool = workerPool("src/check/check-worker", threads);
  const steps = Math.floor(share / size);
  const waiting = open.values();
  const lane = async (): Promise<void> => {
    for (const part of waiting) {
      const { object } = part;
      const excerpt = part.excerpt();
      const task: SettleTask = { source, checker: position, object, excerpt, steps };
      try {
        partial.settle(object, await pool.run(task));
      } catch {
        // An object that no worker decided is checked in this thread at the end, which reports the error.
      }
    }
  };
  await Promise.all(Array.from({ length: threads }, lane)).finally(() => closePool(pool));
}

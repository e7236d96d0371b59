/** Plays the rounds of a comparison with trials that are drawn instead of run, on a clock that only they advance. */

import { matchTests, type SideName } from "../../campaign/suite/commits/tests.ts";
import type { Suite } from "../../campaign/suite/suite.ts";
import { summarize } from "../../campaign/suite/summary.ts";
import type { Trial } from "../../campaign/suite/trial.ts";
import { comparison } from "../../compare/comparison.ts";
import { Course, type Runner } from "../course.ts";

export type DrawnTrial = Partial<Trial> & { readonly cpuSeconds: number };

/** The CPU-seconds that one side needs to start a round and to warm up. */
const START = 5;
/** No test has time for more trials in one round. */
const MOST = 2_000;
const BLANK = { status: "valid", summary: "", operations: 1, seconds: 1, faults: [], elapsed: 0 } as const;

export async function compareDrawn(
  suite: Suite,
  draw: (side: SideName, test: string, seed: number) => DrawnTrial,
  budget?: number,
  earlier = suite,
) {
  let cpuSeconds = 0;
  const runner: Runner = {
    announce() {},
    spent: () => cpuSeconds,
    async run(side, batches, seconds, record) {
      const due = batches.flatMap(({ test: { cell }, first, seeds, isMeasuring }) =>
        Array.from({ length: Math.min(seeds, MOST) }, (_, i) => ({
          ...BLANK,
          ...draw(side, cell.id, first + i),
          cell: cell.id,
          seed: first + i,
          ...(isMeasuring && { isMeasuring }),
        })),
      );
      // The tests take turns, and no trial starts after the time is up.
      const turnOf = ({ cell, seed }: Trial): number =>
        seed - (batches.find(({ test }) => test.cell.id === cell)?.first ?? 0);
      let left = seconds;
      const trials = due
        .sort((x, y) => turnOf(x) - turnOf(y))
        .filter((trial) => {
          left -= trial.cpuSeconds;
          return left + trial.cpuSeconds > 0;
        });
      cpuSeconds += trials.reduce((sum, trial) => sum + trial.cpuSeconds, START);
      const cells = batches.map(({ test }) => ({ ...test.cell, plan: {} }));
      record({ trials, summary: summarize(suite, cells, trials, "") });
    },
  };
  const tests = matchTests(earlier, suite, (plan) => plan);
  const course = new Course(tests, { maxSlowdown: suite.maxSlowdown, isFixed: false, budget }, runner);
  await course.play();
  const { sections, scope } = course.compare();
  const doubt = course.unmeasured().length > 0 && { doubt: "the time ended" };
  return { compared: { ...comparison("suites", "a", "b", sections, scope), ...doubt }, cpuSeconds, course };
}

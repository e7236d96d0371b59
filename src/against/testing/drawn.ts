/** Plays the rounds of a comparison with trials that are drawn instead of run, on a clock that only they advance. */
import type { Suite } from "../../campaign/suite/suite.ts";
import { summarize } from "../../campaign/suite/summary.ts";
import type { Trial } from "../../campaign/suite/trial.ts";
import { comparison } from "../../compare/comparison.ts";
import { Rounds, type Runner } from "../rounds.ts";
import { matchTests, type SideName } from "../tests.ts";

export type DrawnTrial = Partial<Trial> & { readonly cpuSeconds: number };

/** The CPU-seconds that one side needs to start a round and to warm up. */
const START = 5;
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
    spent: () => ({ seconds: cpuSeconds, cpuSeconds }),
    async run(side, batches, seconds, record) {
      const due = batches.flatMap(({ test: { cell }, first, seeds }) =>
        Array.from({ length: seeds }, (_, i) => ({
          ...BLANK,
          ...draw(side, cell.id, first + i),
          cell: cell.id,
          seed: first + i,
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
  const rounds = new Rounds(tests, { maxSlowdown: suite.maxSlowdown, looksOnce: false }, runner, budget);
  await rounds.play();
  const { sections, scope } = rounds.compare();
  return { compared: comparison("suites", "a", "b", sections, scope), cpuSeconds, rounds };
}

/** Decides the first limit of a suite's only test as a night does, with trials that are drawn instead of run. */

import { METHODS } from "../../../../metrics/methods.ts";
import { builtins } from "../../../../registry.ts";
import type { CampaignFiles } from "../../../../store/campaign-files.ts";
import type { Session } from "../../../session.ts";
import { type Cell, cellsOf, isSimulated, type Suite } from "../../suite.ts";
import type { Trial } from "../../trial.ts";
import type { Checkout } from "../commits.ts";
import type { Decision } from "../decision.ts";
import { type Limit, limitsOn } from "../declared.ts";
import { Evidence } from "../evidence.ts";
import { type Check, Measuring, REFERENCE_FIGURES, type RunCells } from "../measuring.ts";

/** What one version of the code does with a seed. */
export type Version = (seed: number) => Partial<Trial>;

/**
 * `stored` are the figures of the reference from an earlier night. Each run of the reference takes one of the `seconds`.
 * If the reference `isFile`, it is measured beforehand, as `--save-reference` does.
 */
export async function drawnNight(
  suite: Suite,
  reference: Version,
  tonight: Version,
  stored = {},
  seconds = Infinity,
  isFile = false,
) {
  const cell = cellsOf(suite, () => {})[0] as Cell;
  const limits = limitsOn(cell, suite);
  const runs = { reference: 0, tonight: 0 };
  const trialsOf = (version: Version, first: number, length: number): Trial[] =>
    Array.from(
      { length },
      (_, i) => ({ cell: cell.id, seed: first + i, status: "valid", ...version(first + i) }) as Trial,
    );
  const checkout = {
    keyOf: () => "key",
    runsTonight: !isSimulated(cell),
    async run(side: "a" | "b", [{ first, seeds }]: [{ first: number; seeds: number }], left: number) {
      const count = Math.min(seeds, left);
      runs[side === "a" ? "reference" : "tonight"] += count;
      return {
        trials: trialsOf(side === "a" ? reference : tonight, first, count),
        methods: METHODS,
        refused: new Map(),
        seconds: count,
      };
    },
  } as unknown as Checkout;
  const runnerOf =
    (version: Version, side: keyof typeof runs): RunCells =>
    async (cells) =>
      cells.flatMap(({ seeds }) => {
        runs[side] += seeds.length;
        return trialsOf(version, seeds.first, seeds.length);
      });
  const earlier = [{ outcome: () => REFERENCE_FIGURES.schema.parse(stored) } as unknown as CampaignFiles];
  const evidenceOf = () => new Evidence(cell, [], { project: builtins } as Session);
  const options = { evidenceOf, limits: 1, seconds, signal: undefined };
  const measuring = new Measuring([], earlier, { ...options, runCells: runnerOf(tonight, "tonight") });
  const saving = new Measuring([], [], { ...options, runCells: runnerOf(reference, "reference") });
  if (isFile) await saving.fill([{ cell, limits }]);
  const source = isFile
    ? { runs: saving.runsOf(cell), dropped: saving.droppedOf(cell), methods: METHODS }
    : { checkout };
  const check = { cell, limits, source, decisions: new Map() } as unknown as Check;
  await measuring.decide([check]);
  return {
    ...(check.decisions.get(limits[0] as Limit) as Decision),
    runs,
    stored: measuring.figuresOfCommits,
    failures: measuring.failures,
  };
}

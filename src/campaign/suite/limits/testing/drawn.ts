/** Decides the limit of a suite's only test as a night does, with trials that are drawn instead of run. */

import { METHODS } from "../../../../metrics/methods.ts";
import { builtins } from "../../../../registry.ts";
import type { ReferenceCheckout } from "../../commits/reference.ts";
import type { Declaration } from "../../declarations.ts";
import type { SuiteDirectory } from "../../directory.ts";
import { measurementOf } from "../../readings.ts";
import type { SuiteSession } from "../../session.ts";
import { type Cell, cellsOf, type Suite } from "../../suite.ts";
import type { Trial } from "../../trial.ts";
import { raceTests, type Seeds } from "../race.ts";
import { type Check, resultsOf } from "../results.ts";
import { Tonight } from "../tonight.ts";

/** What one version of the code does with a seed. */
export type Version = (seed: number) => Partial<Trial>;

/** Each run takes one of the `seconds`. The reference is a commit, or else a file that has so many `recorded` runs. */
export async function drawnNight(
  suite: Suite,
  reference: Version,
  tonight: Version,
  { seconds = Infinity, recorded = 0 } = {},
) {
  const cell = cellsOf(suite, () => {})[0] as Cell;
  const trialsOf = (version: Version, first: number, length: number): Trial[] =>
    Array.from(
      { length },
      (_, i) => ({ cell: cell.id, seed: first + i, status: "valid", ...version(first + i) }) as Trial,
    );
  const checkout = {
    runsTonight: true,
    testOf: () => ({}),
    async run(side: "a" | "b", [{ first, seeds }]: [Seeds], left: number) {
      const trials = trialsOf(side === "a" ? reference : tonight, first, Math.min(seeds, Math.ceil(left)));
      return { trials, methods: METHODS, refused: new Map(), seconds: trials.length };
    },
  } as unknown as ReferenceCheckout;
  const night = { suite, started: "tonight", earlier: () => [] } as unknown as SuiteDirectory;
  const players = new Tonight(night, [], { project: builtins } as SuiteSession, async () => []);
  const check: Check = {
    cell,
    checkout,
    margins: new Map(Object.entries(suite.maxSlowdown ?? {})),
    a: { runs: trialsOf(reference, 0, recorded).map(measurementOf), isRecorded: recorded > 0 },
    b: { runs: [] },
    reference: { kind: "commit", night: { started: "before" } },
  };
  const raced = await raceTests([check], players, seconds);
  const { declarations, trend, omissions } = resultsOf([check], raced, [], night, players);
  return {
    ...(declarations[0] as Declaration),
    obstacle: trend.uncompared[0]?.why,
    slowdown: trend.slowdowns[0],
    omissions,
    runs: { reference: check.a.runs.length, tonight: check.b.runs.length },
    failures: players.failures,
  };
}

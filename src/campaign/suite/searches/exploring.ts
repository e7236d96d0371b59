/** A cell that explores. One trial runs all of its cases, one at a time, beside the trials of other cells. */

import { mergeAssertions } from "../../../../core/result/assertions/summary.ts";
import { injectionsOf } from "../../../../core/result.ts";
import { sumOf } from "../../../../core/statistics.ts";
import { isInterrupted } from "../../../findings/session.ts";
import { kindOf } from "../../../findings/violation.ts";
import type { Engine } from "../../engine.ts";
import { ExecutorError, OutOfTime } from "../../executor/executor.ts";
import type { CaseEntry } from "../../explore/explorer.ts";
import { type CaseSource, explorerOf, type FinishedCase } from "../../explore/source.ts";
import { coverageLine } from "../../explore/summary.ts";
import type { Observation } from "../../observation/observation.ts";
import type { End } from "../../scope.ts";
import type { Session } from "../../session.ts";
import { sightedIn } from "../../sighted.ts";
import { type Cell, isFirstTrial } from "../suite.ts";
import { distinct, isKept, keyOf, type Trial } from "../trial.ts";
import { keptSuiteTrial } from "../trial-kind.ts";

export interface ExploredCell {
  /** The id of the cell. */
  readonly cell: string;
  /** The key of its trial. */
  readonly key: string;
  /** How many cases have run so far. */
  cases(): number;
  /** Resolves when the trial is recorded, or the suite is interrupted. */
  readonly done: Promise<void>;
  /** The trial of the cases that have run so far. */
  soFar(): Trial;
}

export function exploreCell(cell: Cell, seed: number, session: Session, engine: Engine<Trial>): ExploredCell {
  const explorer = explorerOf({ ...cell.plan, seed }, session.project);
  const { finished } = explorer;
  const now = (): number => Math.round(1_000 * engine.spent().seconds);
  const began = now();
  const soFar = (): Trial => ({
    cell: cell.id,
    seed,
    ...resultOf(explorer, isInterrupted(session) ? "interruption" : "budget"),
    began,
    elapsed: now(),
  });
  const record = (entry: CaseEntry): void => {
    const ended = explorer.absorb(entry);
    const sighted = ended && sightedIn(ended.result);
    if (sighted !== undefined) engine.sight?.(sighted);
  };
  const explore = async (): Promise<void> => {
    try {
      while (explorer.open.size > 0 && engine.remaining() > 0 && !isInterrupted(session))
        await explorer.next(
          { ...engine, record },
          runsOf(finished).flatMap(({ violations }) => violations.map(kindOf)),
        );
    } catch (error) {
      if (!(error instanceof OutOfTime)) throw error;
    }
    if (isInterrupted(session)) return;
    const isWanted = isFirstTrial(cell, seed) && soFar().status === "valid";
    const kept = isWanted ? await keptCase(finished, engine) : undefined;
    if (!isInterrupted(session)) engine.record({ ...soFar(), ...kept });
  };
  return {
    cell: cell.id,
    key: keyOf({ cell: cell.id, seed }),
    cases: () => finished.filter(({ job }) => job.event !== undefined).length,
    done: explore(),
    soFar,
  };
}

/** Runs the last valid case again and stores it, as an example of what the cell has tested. */
async function keptCase(
  finished: readonly FinishedCase[],
  { executor }: Engine<Trial>,
): Promise<Pick<Trial, "run" | "repeat">> {
  const last = runsOf(finished).findLast(({ validity }) => validity === "valid");
  const again =
    last &&
    (await executor.run(keptSuiteTrial, last.plan).catch((error: unknown) => {
      // The cases have their verdict, which does not depend on an example.
      if (error instanceof ExecutorError && !(error instanceof OutOfTime)) throw error;
    }));
  return again && isKept(again) ? { run: again.run, repeat: again.repeat } : {};
}

function runsOf(finished: readonly FinishedCase[]): (Observation & Pick<FinishedCase, "plan">)[] {
  return finished.flatMap(({ plan, result }) => (result.validity === "broken" ? [] : { ...result, plan }));
}

function resultOf(explorer: CaseSource, end: End): Omit<Trial, "cell" | "seed" | "elapsed"> {
  const ofRuns = resultOfCases(explorer.finished);
  const scope = explorer.scope(end);
  if (ofRuns.status === "invalid") return { ...ofRuns, scope };
  const doubt = explorer.doubt();
  const broken = explorer.finished.flatMap(({ result }) => (result.validity === "broken" ? result : []));
  return {
    ...ofRuns,
    status: broken.length > 0 ? "broken" : doubt === undefined ? "valid" : "unknown",
    ...(broken.length > 0 && broken.every(({ refused }) => refused) && { refused: true }),
    summary: broken[0]?.summary ?? doubt ?? coverageLine(explorer.coverage()),
    scope,
  };
}

/** The counts and the failures of some cases. */
export function resultOfCases(finished: readonly FinishedCase[]): Omit<Trial, "cell" | "seed" | "elapsed"> {
  const runs = runsOf(finished);
  const failing = runs.filter(({ validity }) => validity === "invalid");
  const failures = distinct(
    failing.flatMap(({ violations }) => violations.map(({ failure, summary }) => ({ ...failure, summary }))),
  );
  const seen = failing.map(({ violations, traits, plan }) => ({ violations, traits, plan: { ...plan } }));
  const [first] = failing;
  return {
    status: first ? "invalid" : "valid",
    summary: first?.summary ?? "",
    ...(first && { failures, seen }),
    ...(first?.stored && { run: first.stored.directory, repeat: first.stored.repeat }),
    runs: runs.length,
    injections: sumOf(runs.flatMap(({ faults }) => faults.map(injectionsOf))),
    operations: runs.reduce((sum, { counts }) => sum + counts.operations, 0),
    seconds: runs.reduce((sum, { counts }) => sum + counts.virtualSeconds, 0),
    faults: [],
    assertions: mergeAssertions(runs.map(({ assertions }) => assertions)),
  };
}

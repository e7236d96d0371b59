/** A cell that explores. One trial runs all of its cases, one at a time, beside the trials of other cells. */
import { mergeAssertions } from "../../../core/assertions/summary.ts";
import { kindOf } from "../../findings/violation.ts";
import type { Engine } from "../engine.ts";
import { OutOfTime } from "../executor/executor.ts";
import type { CaseEntry } from "../explore/explorer.ts";
import { type CaseSource, explorerOf } from "../explore/source.ts";
import { coverageLine } from "../explore/summary.ts";
import type { End } from "../scope.ts";
import { isInterrupted, type Session } from "../session.ts";
import { sightedIn } from "../sighted.ts";
import type { Cell } from "./suite.ts";
import { distinct, keyOf, type Trial } from "./trial.ts";

export interface ExploredCell {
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
  const soFar = (): Trial => ({
    cell: cell.id,
    seed,
    ...resultOf(explorer, isInterrupted(session) ? "interruption" : "budget"),
    elapsed: Math.round(1_000 * engine.spent().seconds),
  });
  // The cases that an interruption abandons end in errors, which say nothing.
  const record = (entry: CaseEntry): void => {
    const finished = isInterrupted(session) ? undefined : explorer.absorb(entry);
    const sighted = finished && sightedIn(finished.result);
    if (sighted !== undefined) engine.sight?.(sighted);
  };
  const explore = async (): Promise<void> => {
    try {
      while (explorer.open.size > 0 && engine.remaining() > 0 && !isInterrupted(session))
        await explorer.next(
          { ...engine, record },
          runsOf(explorer).flatMap(({ violations }) => violations.map(kindOf)),
        );
    } catch (error) {
      if (!(error instanceof OutOfTime)) throw error;
    }
    if (!isInterrupted(session)) engine.record(soFar());
  };
  return {
    key: keyOf({ cell: cell.id, seed }),
    cases: () => explorer.finished.filter(({ job }) => job.event !== undefined).length,
    done: explore(),
    soFar,
  };
}

function runsOf({ finished }: CaseSource) {
  return finished.flatMap(({ plan, result }) => (result.validity === "broken" ? [] : { ...result, plan }));
}

function resultOf(explorer: CaseSource, end: End): Omit<Trial, "cell" | "seed" | "elapsed"> {
  const runs = runsOf(explorer);
  const failing = runs.filter(({ validity }) => validity === "invalid");
  const failures = distinct(
    failing.flatMap(({ violations }) => violations.map(({ failure, summary }) => ({ ...failure, summary }))),
  );
  const [first] = failing;
  const doubt = explorer.doubt();
  const broken = explorer.finished.flatMap(({ result }) => (result.validity === "broken" ? result : []));
  const isBroken = broken.length > 0;
  return {
    status: first ? "invalid" : isBroken ? "broken" : doubt === undefined ? "valid" : "unknown",
    ...(!first && isBroken && broken.every(({ refused }) => refused) && { refused: true }),
    summary: first?.summary ?? broken[0]?.summary ?? doubt ?? coverageLine(explorer.coverage()),
    ...(first && {
      failures,
      seen: failing.map(({ violations, traits, plan }) => ({ violations, traits, plan: { ...plan } })),
    }),
    ...(first?.stored && { run: first.stored.directory, repeat: first.stored.repeat }),
    operations: runs.reduce((sum, { counts }) => sum + counts.operations, 0),
    seconds: runs.reduce((sum, { counts }) => sum + counts.virtualSeconds, 0),
    faults: [],
    assertions: mergeAssertions(runs.map(({ assertions }) => assertions)),
    scope: explorer.scope(end),
  };
}

/** A cell that explores. One trial runs all of its cases, one at a time, beside the trials of other cells. */

import { mergeAssertions } from "../../../core/assertions/summary.ts";
import { kindOf } from "../../findings/violation.ts";
import { isInterrupted, type Session } from "../../run/session.ts";
import type { Engine } from "../engine.ts";
import { OutOfTime } from "../executor/executor.ts";
import type { CaseEntry } from "../explore/explorer.ts";
import { type CaseSource, explorerOf } from "../explore/source.ts";
import { coverageLine } from "../explore/summary.ts";
import type { Space } from "../hunt/space.ts";
import { casesOfHunt, SCRIPTS_PER_WORKLOAD } from "../hunt/strategies/exploring.ts";
import type { End } from "../scope.ts";
import { sightedIn } from "../sighted.ts";
import { HUNT_TURNS } from "./scheduler.ts";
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
  return trialOfCases(
    explorerOf({ ...cell.plan, seed }, session.project),
    Infinity,
    cell,
    seed,
    session,
    engine,
  );
}

/** The trial that gives the hunt of a replicated store its share of scripts for one round. Undefined for any other system. */
export function scriptsOfHunt(
  space: Space,
  cell: Cell,
  seed: number,
  session: Session,
  engine: Engine<Trial>,
): ExploredCell | undefined {
  const isStore = !space.system.services && space.system.quorum === "majority";
  const explorer = isStore ? casesOfHunt(space, seed) : undefined;
  const most = HUNT_TURNS * Math.max(1, SCRIPTS_PER_WORKLOAD / space.workloads.length);
  return explorer && trialOfCases(explorer, most, cell, seed, session, engine);
}

function trialOfCases(
  explorer: CaseSource,
  most: number,
  cell: Cell,
  seed: number,
  session: Session,
  engine: Engine<Trial>,
): ExploredCell {
  const soFar = (): Trial => ({
    cell: cell.id,
    seed,
    ...resultOf(explorer, cell, isInterrupted(session) ? "interruption" : "budget"),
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
      while (
        explorer.open.size > 0 &&
        explorer.finished.length < most &&
        engine.remaining() > 0 &&
        !isInterrupted(session)
      )
        await explorer.next(
          { ...engine, record },
          runsOf(explorer).flatMap(({ violations }) => violations.map(kindOf)),
        );
    } catch (error) {
      if (!(error instanceof OutOfTime)) throw error;
    }
    if (!isInterrupted(session) && (cell.explore || explorer.finished.length > 0)) engine.record(soFar());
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

function resultOf(explorer: CaseSource, { hunt }: Cell, end: End): Omit<Trial, "cell" | "seed" | "elapsed"> {
  const runs = runsOf(explorer);
  const failing = runs.filter(({ validity }) => validity === "invalid");
  const failures = distinct(
    failing.flatMap(({ violations }) => violations.map(({ failure, summary }) => ({ ...failure, summary }))),
  );
  const [first] = failing;
  // A hunt does not promise to run every case.
  const doubt = hunt && runs.some(({ validity }) => validity === "valid") ? undefined : explorer.doubt();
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
    scope: hunt ? explorer.scopeOfCases() : explorer.scope(end),
  };
}

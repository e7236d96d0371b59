/** A cell that explores. One trial runs all of its cases, one at a time, beside the trials of other cells. */

import { mergeAssertions } from "../../../core/result/assertions/summary.ts";
import { injectionsOf } from "../../../core/result.ts";
import { mergeScopes, routine } from "../../../core/scope.ts";
import { withoutDrawnSteps } from "../../../core/script/step-scope.ts";
import { sumOf } from "../../../core/statistics.ts";
import { kindOf } from "../../findings/violation.ts";
import { isInterrupted, type Session } from "../../run/session.ts";
import type { Engine } from "../engine.ts";
import { ExecutorError, OutOfTime } from "../executor/executor.ts";
import type { CaseEntry } from "../explore/explorer.ts";
import { type CaseSource, explorerOf, type FinishedCase } from "../explore/source.ts";
import { coverageLine } from "../explore/summary.ts";
import { Accountant, EXPLORING, unused } from "../hunt/accounts.ts";
import { isTimingOpen, withoutDenseRuns } from "../hunt/dense.ts";
import { casesOfHunt, scriptsPerTrial, withoutScripts } from "../hunt/strategies/exploring.ts";
import type { End } from "../scope.ts";
import { sightedIn } from "../sighted.ts";
import type { Space } from "../space/space.ts";
import { type Cell, isFirstTrial } from "./suite.ts";
import { distinct, isKept, keyOf, type Trial } from "./trial.ts";
import { keptSuiteTrial } from "./trial-kind.ts";
import { HUNT_TURNS } from "./turns.ts";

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

interface OwnCase extends FinishedCase {
  readonly strategy: string;
}

/** The cases of one trial: at most so many of the source's. */
interface Share extends Pick<Trial, "search"> {
  readonly explorer: CaseSource;
  most(): number;
}

export function exploreCell(cell: Cell, seed: number, session: Session, engine: Engine<Trial>): ExploredCell {
  const explorer = explorerOf({ ...cell.plan, seed }, session.project);
  return trialOfCases({ explorer, most: () => Infinity }, cell, seed, session, engine);
}

/** The scripts of a store's hunt. One search goes on from round to round, with all that it has learnt. */
export class HuntScripts {
  readonly #space: Space;
  readonly #cell: Cell;
  #share: Share | undefined;
  /** The seed of the trial that lists the hunt's faults. */
  #listing: number | undefined;

  constructor(space: Space, cell: Cell) {
    this.#space = space;
    this.#cell = cell;
  }

  /** The trial of one round; undefined if there is no script to run. */
  round(seed: number, session: Session, engine: Engine<Trial>): ExploredCell | undefined {
    this.#share ??= this.#begin(seed);
    if (!this.#share?.explorer.open.size) return undefined;
    return trialOfCases(this.#share, this.#cell, seed, session, engine);
  }

  /** The hunt's first trial says that no script was drawn. The suite's scope drops that once one is. */
  noted(recorded: Trial): Trial {
    const given = this.#withFaults(recorded);
    const isDrawn = isTimingOpen(this.#space) && given.scope !== undefined;
    const trial = isDrawn ? { ...given, scope: mergeScopes([withoutDrawnSteps(given.scope)]) } : given;
    if (trial.seed !== this.#cell.seeds.first || trial.scope === undefined) return trial;
    const remedy = this.#cell.untilBudget
      ? "Give the suite more time, for example with `--budget 30m`."
      : `Give the matrix ${this.#cell.matrix} more than ${HUNT_TURNS} seeds.`;
    const notTried = [...withoutDenseRuns(this.#space), ...routine(withoutScripts(this.#space, remedy))];
    return { ...trial, scope: mergeScopes([trial.scope, { notTried }]) };
  }

  /** One trial lists the faults that the hunt may draw, which the machine that merges shards could not tell. */
  #withFaults(trial: Trial): Trial {
    if (trial.strategy !== undefined) this.#listing ??= trial.seed;
    return trial.seed === this.#listing ? { ...trial, accounts: unused(this.#space.faults) } : trial;
  }

  #begin(search: number): Share | undefined {
    const explorer = this.#space.system.services ? undefined : casesOfHunt(this.#space, search);
    return (
      explorer && {
        explorer,
        search,
        most: () => HUNT_TURNS * Math.max(1, scriptsPerTrial(this.#space, explorer)),
      }
    );
  }
}

function trialOfCases(
  { explorer, most, search }: Share,
  cell: Cell,
  seed: number,
  session: Session,
  engine: Engine<Trial>,
): ExploredCell {
  const own: OwnCase[] = [];
  const accountant = new Accountant();
  const now = (): number => Math.round(1_000 * engine.spent().seconds);
  const began = now();
  const soFar = (): Trial => ({
    cell: cell.id,
    seed,
    ...(search !== undefined && { search }),
    ...resultOf(explorer, own, cell, isInterrupted(session) ? "interruption" : "budget"),
    ...(cell.hunt && accountant.accounts && { accounts: accountant.accounts }),
    began,
    elapsed: now(),
  });
  const record = (entry: CaseEntry): void => {
    const before = explorer.finished.length;
    const finished = explorer.absorb(entry);
    if (!("case" in entry)) return;
    const { strategy = EXPLORING, outcome } = entry;
    accountant.count(strategy, outcome);
    own.push(...explorer.finished.slice(before).map((each) => ({ ...each, strategy })));
    const sighted = finished && sightedIn(finished.result);
    if (sighted !== undefined) engine.sight?.(sighted);
  };
  const explore = async (): Promise<void> => {
    try {
      while (
        explorer.open.size > 0 &&
        own.length < most() &&
        engine.remaining() > 0 &&
        !isInterrupted(session)
      )
        await explorer.next(
          { ...engine, record },
          runsOf(own).flatMap(({ violations }) => violations.map(kindOf)),
        );
    } catch (error) {
      if (!(error instanceof OutOfTime)) throw error;
    }
    if (isInterrupted(session) || (!cell.explore && own.length === 0)) return;
    const isWanted = cell.explore && isFirstTrial(cell, seed) && soFar().status === "valid";
    const kept = isWanted ? await keptCase(own, engine) : undefined;
    if (!isInterrupted(session)) engine.record({ ...soFar(), ...kept });
  };
  return {
    cell: cell.id,
    key: keyOf({ cell: cell.id, seed }),
    cases: () => own.filter(({ job }) => job.event !== undefined).length,
    done: explore(),
    soFar,
  };
}

/** Runs the last valid case again and stores it, as an example of what the cell has tested. */
async function keptCase(
  finished: readonly OwnCase[],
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

function runsOf(finished: readonly OwnCase[]) {
  return finished.flatMap(({ plan, result, strategy }) =>
    result.validity === "broken" ? [] : { ...result, plan, strategy },
  );
}

function resultOf(
  explorer: CaseSource,
  own: readonly OwnCase[],
  { hunt }: Cell,
  end: End,
): Omit<Trial, "cell" | "seed" | "elapsed"> {
  const runs = runsOf(own);
  const failing = runs.filter(({ validity }) => validity === "invalid");
  const failures = distinct(
    failing.flatMap(({ violations }) => violations.map(({ failure, summary }) => ({ ...failure, summary }))),
  );
  const [first] = failing;
  // A hunt does not promise to run every case.
  const doubt =
    hunt && runs.some(({ validity }) => validity === "valid")
      ? undefined
      : ((hunt && runs[0]?.summary) ?? explorer.doubt());
  const broken = own.flatMap(({ result }) => (result.validity === "broken" ? result : []));
  const isBroken = broken.length > 0;
  return {
    status: first ? "invalid" : isBroken ? "broken" : doubt === undefined ? "valid" : "unknown",
    ...(!first && isBroken && broken.every(({ refused }) => refused) && { refused: true }),
    summary: first?.summary ?? broken[0]?.summary ?? doubt ?? coverageLine(explorer.coverage()),
    ...(first && {
      failures,
      seen: failing.map(({ violations, traits, plan, strategy }) => ({
        violations,
        traits,
        plan: { ...plan },
        ...(hunt && { strategy }),
      })),
    }),
    ...(first?.stored && { run: first.stored.directory, repeat: first.stored.repeat }),
    runs: runs.length,
    injections: sumOf(runs.flatMap(({ faults }) => faults.map(injectionsOf))),
    operations: runs.reduce((sum, { counts }) => sum + counts.operations, 0),
    seconds: runs.reduce((sum, { counts }) => sum + counts.virtualSeconds, 0),
    faults: [],
    assertions: mergeAssertions(runs.map(({ assertions }) => assertions)),
    scope: hunt ? explorer.scopeOfCases() : explorer.scope(end),
  };
}

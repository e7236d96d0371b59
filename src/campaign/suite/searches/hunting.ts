/**
 * Enters a hunt in a suite's journal. As in `faultline hunt`, each run and each case that fails is a trial, and takes one
 * of the test's seeds. The last trial also carries the other cases, and what the hunt has left out.
 */

import { mergeAssertions } from "../../../../core/result/assertions/summary.ts";
import { hashLabel } from "../../../../core/runtime/random.ts";
import { mergeScopes, type Omission } from "../../../../core/scope.ts";
import type { Engine } from "../../engine.ts";
import type { CaseEntry } from "../../explore/explorer.ts";
import { Accountant, EXPLORING, runsIn, totalOf, unused } from "../../hunt/accounts.ts";
import { Hunter, seedOfShard } from "../../hunt/hunter.ts";
import { undrawnBy, unreachedBy } from "../../hunt/scope.ts";
import { Sizer } from "../../hunt/size.ts";
import { StoredCorpus } from "../../hunt/stored-corpus.ts";
import { coverageOf } from "../../hunt/summary.ts";
import type { HuntTask } from "../../hunt/trial.ts";
import { MORE_TIME, scopeOfTrial } from "../../scope.ts";
import type { Session } from "../../session.ts";
import { spaceOf } from "../../space/space.ts";
import { accountsOf } from "../accounts.ts";
import { type Cell, isSimulated } from "../suite.ts";
import type { Trial } from "../trial.ts";
import { resultOfCases } from "./exploring.ts";

interface Terms {
  /** The first seed of the test in the whole suite, which is the seed of the hunt. */
  readonly first: number;
  /** The seconds of the suite's budget that this hunt may count on. */
  readonly budget: number | undefined;
  /** How many of its trials were over before the suite was resumed. */
  readonly done: number;
}

export class HuntedCell {
  readonly hunter: Hunter;
  readonly #corpus: StoredCorpus;
  readonly #cell: Cell;
  readonly #engine: Engine<Trial>;
  /** What the cases that did not fail have done. */
  readonly #cases = new Accountant();
  #assertions: Trial["assertions"];
  /** The hunt's own clock runs only while the hunt has a turn, so that other tests take no time from its opening. */
  readonly #clock = { turns: 0, seconds: 0, at: 0 };
  #trialsLeft: number;
  /** The latest trial, unless that trial carries the cases already. */
  #last: Trial | undefined;

  /** Throws UsageError if no plan can be run. */
  constructor(cell: Cell, { first, budget, done }: Terms, session: Session, engine: Engine<Trial>) {
    const space = spaceOf(cell.plan, session.project);
    const shard = { index: 1 + cell.seeds.first - first, count: cell.seeds.step ?? 1 };
    // A resumed hunt must not begin with the same runs.
    const seed = seedOfShard(done === 0 ? first : hashLabel(first, `after ${done}`), shard);
    this.#cell = cell;
    this.#engine = engine;
    this.#trialsLeft = cell.seeds.length - done;
    this.#corpus = new StoredCorpus(space, session);
    const limits = { budget, trials: this.#trialsLeft, shard };
    this.hunter = new Hunter(space, seed, this.#corpus.recall(), new Sizer(), limits);
  }

  /** Runs the hunter's cases until the hunter proposes a run. Undefined if a case has failed, or the suite ends first. */
  async turn<Result>(seed: number, run: (task: HuntTask) => Promise<Result>): Promise<Result | undefined> {
    const engine = this.#engine;
    const now = (): number => Math.round(1_000 * engine.spent().seconds);
    const began = now();
    let isOver = false;
    const record = (entry: CaseEntry): void => {
      const failure = this.#absorb(entry);
      isOver ||= failure !== undefined;
      if (failure) this.record({ ...failure, cell: this.#cell.id, seed, began, elapsed: now() });
    };
    this.#tick(1);
    try {
      const spent = () => ({ ...engine.spent(), seconds: this.#tick(0) });
      do {
        const task = this.hunter.next({ ...engine, record, spent });
        if (!(task instanceof Promise)) return await run(task);
        await task;
      } while (!isOver && engine.remaining() > 0 && engine.cutoff.cause === undefined);
      return undefined;
    } finally {
      this.#tick(-1);
    }
  }

  record(trial: Trial): void {
    // A real trial may be recorded several times, and a broken trial is replaced when the suite is resumed.
    const isLast = isSimulated(this.#cell) && --this.#trialsLeft === 0;
    if (trial.status !== "broken") this.#last = trial;
    if (isLast && this.#last === trial) this.settle();
    else this.#engine.record(trial);
  }

  /** Records the latest trial together with all that only the end of the hunt can tell. */
  settle(): void {
    const [trial, hunter, cases] = [this.#last, this.hunter, this.#cases];
    if (trial === undefined) return;
    this.#last = undefined;
    hunter.ledger.explored = hunter.exploring.explored();
    const total = totalOf(cases.accounts?.strategies ?? []);
    const runs = runsIn(total) - total.runs.broken;
    for (const more of [unused(hunter.space.faults), accountsOf([trial])]) if (more) cases.add(more);
    const own = scopeOfTrial({ ...trial, validity: trial.status });
    const scope = mergeScopes([own, hunter.ledger.explored?.scope]);
    const coverage = coverageOf(hunter);
    this.#engine.record({
      ...trial,
      search: hunter.seed,
      scope: { ...scope, notTried: this.#advised(scope.notTried) },
      missed: this.#advised([...undrawnBy(hunter, coverage), ...unreachedBy(hunter, coverage)]),
      reached: hunter.ledger.explored?.reached ?? [],
      unreached: hunter.unreached,
      checkedRounds: hunter.ledger.rounds,
      checkedScripts: hunter.ledger.scripts,
      ...(cases.accounts && { accounts: cases.accounts }),
      ...(runs > 0 && { runs: runs + 1 }),
      operations: trial.operations + total.operations,
      seconds: trial.seconds + total.seconds,
      assertions: mergeAssertions([trial.assertions, this.#assertions]),
    });
  }

  save(): void {
    this.#corpus.remember(this.hunter);
  }

  /** Returns the trial of a case that has failed. */
  #absorb(entry: CaseEntry): Omit<Trial, "cell" | "seed" | "elapsed"> | undefined {
    const finished = this.hunter.absorbCase(entry);
    if (finished === undefined || !("case" in entry)) return undefined;
    const { strategy = EXPLORING, outcome } = entry;
    const accountant = outcome.validity === "invalid" ? new Accountant() : this.#cases;
    accountant.count(strategy, outcome);
    if (outcome.validity === "valid" || outcome.validity === "unknown")
      this.#assertions = mergeAssertions([this.#assertions, outcome.assertions]);
    if (outcome.validity !== "invalid") return undefined;
    const { accounts } = accountant;
    return { ...resultOfCases([finished]), strategy, ...(accounts && { accounts }), scope: mergeScopes([]) };
  }

  /** A larger budget is a remedy only if the budget has ended the hunt. */
  #advised(omissions: readonly Omission[]): Omission[] {
    const { matrix, untilBudget } = this.#cell;
    if (this.#engine.remaining() <= 0) return [...omissions];
    const remedy = untilBudget
      ? "Give the suite more time, for example with `--budget 30m`."
      : `Give the matrix ${matrix} more seeds.`;
    return omissions.map((each) => (each.remedy === MORE_TIME ? { ...each, remedy } : each));
  }

  /** Returns the hunt's own seconds, and changes the number of its running turns. */
  #tick(turns: number): number {
    const [clock, { seconds }] = [this.#clock, this.#engine.spent()];
    if (clock.turns > 0) clock.seconds += seconds - clock.at;
    clock.at = seconds;
    clock.turns += turns;
    return clock.seconds;
  }
}

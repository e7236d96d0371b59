/**
 * Runs tests on their references and on tonight's code, with more and more seeds, until each limit is decided.
 *
 * A simulated test takes the seeds from 0 on, whatever the night's own seeds are. So the result depends only on the code,
 * and the figures of the reference can be kept for later nights. Real clusters are measured anew each night, and the two
 * sides take turns, so that a busy spell of the machine slows both alike.
 */
import { z } from "zod";
import { groupBy } from "../../../../core/history/group.ts";
import { listed } from "../../../../reports/html/format.ts";
import { signatureOf } from "../../../findings/violation.ts";
import { isComparable } from "../../../metrics/methods.ts";
import { moments } from "../../../metrics/statistics/paired.ts";
import { roomForRareRuns, SEEDS_FOR_RARE_EVENTS } from "../../../metrics/statistics/rare.ts";
import { isGeometric, logOf } from "../../../metrics/statistics/ratio.ts";
import type { CampaignFiles } from "../../../store/campaign-files.ts";
import { canonicalJson, Measurement, measurementOf } from "../readings.ts";
import { type Cell, isSimulated } from "../suite.ts";
import { failuresIn, type Trial } from "../trial.ts";
import { type Checkout, type Seeds, Unavailable } from "./commits.ts";
import { countIn, type Decision, decide, type Runs } from "./decision.ts";
import type { Limit } from "./declared.ts";
import type { Evidence } from "./evidence.ts";
import type { Source } from "./references.ts";

/** The figures of the reference that a night has used, by `Checkout.keyOf`. A run that has not passed has no figures. */
export const REFERENCE_FIGURES = {
  file: "reference-figures.json",
  schema: z.record(z.string(), z.array(Measurement).readonly()),
  indent: 0,
};

/** Runs the seeds of these cells on tonight's code, for at most so many seconds, and records nothing. */
export type RunCells = (cells: readonly Cell[], seconds: number) => Promise<readonly Trial[]>;

/** The limits of one test, on their way to a decision. */
export interface Check {
  readonly cell: Cell;
  readonly limits: readonly Limit[];
  readonly source: Source;
  readonly decisions: Map<Limit, Decision>;
  /** Set if the reference has given no figures. */
  failure?: Unavailable;
  /** Set if the commit's build has left a program outside the repository as it was. */
  isUnbuilt?: boolean;
  /** Set if the time has ended before the seeds. */
  isOutOfTime?: boolean;
}

/** By seed. */
type Table = Map<number, Measurement>;

/** The seeds of a test: `first` or as many as the test has, up to `own`. They double up to `most`, or twice the test's. */
export const SEEDS = { first: 12, own: 50, most: 768, mostReal: 48, stored: 288 };
/** A limit is broken by chance in at most one of a hundred nights, which is this many times less than in a study. */
const STRICTNESS = 5;
const FEWEST_REAL = 3;
const SAME_SETUP = "Run this command again with the programs, images and variables of the night's own runs.";
const SIDES = { a: "the reference", b: "tonight's code" };

export class Measuring {
  /** The further runs of tonight's code that have shown a violation which their test had not shown. */
  readonly failures: Trial[] = [];
  /** How many further runs have ended, on either side. */
  runs = 0;
  readonly #own: ReadonlyMap<string, readonly Trial[]>;
  readonly #tonight = new Map<string, Table>();
  readonly #ofCommits = new Map<string, Table>();
  readonly #cached: (key: string) => readonly Measurement[] | undefined;
  readonly #runCells: RunCells;
  readonly #rivals: number;
  readonly #signal: AbortSignal | undefined;
  readonly #evidenceOf: (cell: Cell) => Evidence;
  /** Why further runs of a test would not run the code that the night's own trials have run. */
  readonly #foreign = new Map<string, Unavailable>();
  #secondsLeft: number;

  /** `trials` are the night's own, and `earlier` are the nights that may have figures of the reference. */
  constructor(
    trials: readonly Trial[],
    earlier: readonly CampaignFiles[],
    options: {
      runCells: RunCells;
      evidenceOf: (cell: Cell) => Evidence;
      limits: number;
      seconds: number;
      signal: AbortSignal | undefined;
    },
  ) {
    this.#own = groupBy(trials, ({ cell }) => cell);
    let stored: readonly z.infer<typeof REFERENCE_FIGURES.schema>[] | undefined;
    this.#cached = (key) => {
      stored ??= earlier.map((night) => night.outcome(REFERENCE_FIGURES) ?? {});
      return stored.find((each) => key in each)?.[key];
    };
    this.#runCells = options.runCells;
    this.#evidenceOf = options.evidenceOf;
    this.#rivals = STRICTNESS * Math.max(1, options.limits);
    this.#secondsLeft = options.seconds;
    this.#signal = options.signal;
  }

  /** What later nights can take over. */
  get figuresOfCommits(): z.infer<typeof REFERENCE_FIGURES.schema> {
    const kept = [...this.#ofCommits].filter(([key, { size }]) => size > 0 && !key.startsWith(" "));
    return Object.fromEntries(kept.map(([key, table]) => [key, [...table.values()]]));
  }

  /** The valid runs of tonight's code that are worth storing, lowest seed first. */
  runsOf(cell: Cell): readonly Measurement[] {
    const most = this.#evidenceOf(cell).conflict ? 0 : SEEDS.stored + SEEDS.own;
    return passing([...this.#tableOf(cell).values()].sort((x, y) => x.seed - y.seed)).slice(0, most);
  }

  /** How many runs have not passed, among the seeds up to the last that `runsOf` gives. */
  droppedOf(cell: Cell): number {
    const last = this.runsOf(cell).at(-1)?.seed ?? Infinity;
    return [...this.#tableOf(cell).values()].filter(({ seed, figures }) => !figures && seed <= last).length;
  }

  /**
   * For a night whose trials ran in other processes, as those of shards do. This process makes further runs of a simulated
   * test only if it repeats one of those trials, and of a real test only if no variable is `differing` from theirs.
   */
  async verifySetup(cells: readonly Cell[], differing: readonly string[]): Promise<void> {
    const samples = cells.filter(isSimulated).flatMap((cell) =>
      this.runsOf(cell)
        .slice(0, 1)
        .map((run) => ({ cell, run })),
    );
    const due = samples.map(({ cell, run }) => withSeeds(cell, run.seed, 1));
    const again = due.length > 0 ? await this.#runCells(due, this.#secondsLeft) : [];
    const step =
      differing.length > 0
        ? `Run this command again with ${listed(differing)} set as for the night's own runs.`
        : SAME_SETUP;
    for (const { cell, run } of samples) {
      const trial = again.find((each) => each.cell === cell.id);
      if (canonicalJson(trial ? measurementOf(trial) : null) !== canonicalJson(run))
        this.#foreign.set(
          cell.id,
          new Unavailable(`seed ${run.seed} gives other figures here than it gave before`, step),
        );
    }
    for (const { id } of differing.length > 0 ? cells.filter((cell) => !isSimulated(cell)) : [])
      this.#foreign.set(
        id,
        new Unavailable("further runs would have other variables than the night's own runs", step),
      );
  }

  /**
   * Figures that are stored as a reference cannot be added to later, so tonight makes as many runs as their spread
   * calls for: enough that unchanged speed keeps each limit in 99 of 100 nights.
   */
  async fill(tests: readonly Pick<Check, "cell" | "limits">[]): Promise<void> {
    for (const isFirst of [true, false]) {
      const wanted = tests.map(({ cell, limits }) => {
        const needs = limits.map((limit) => (isFirst ? 0 : runsNeeded(limit, cell, this.runsOf(cell))));
        const most = isSimulated(cell) ? SEEDS.stored : SEEDS.mostReal;
        return [cell, this.#nextSeeds(cell, Math.min(most, Math.max(SEEDS.first, ...needs)))] as const;
      });
      await this.#runTonight(wanted);
    }
  }

  /** Fills in the decisions of each check, or its failure. */
  async decide(checks: readonly Check[]): Promise<void> {
    // The night's own runs suffice if tonight is its own reference, and they have measured the metric.
    for (const check of checks.filter(({ source }) => !source.checkout && !source.runs)) {
      const runs = this.runsOf(check.cell);
      for (const limit of check.limits) {
        const decision = this.#decision(check, limit, { a: runs, b: runs }, false);
        if (decision.result === "held") check.decisions.set(limit, decision);
      }
    }
    // Real clusters come last, since they would use up the time.
    const simulated = checks.filter(({ cell }) => isSimulated(cell));
    await this.#playRounds(simulated);
    await this.#playRounds(checks.filter(({ cell }) => !isSimulated(cell)));
    // A rare slow run on either side can reverse an early decision, so the remaining time goes to looking for such runs.
    const compared = simulated.filter(({ source }) => source.checkout || source.runs);
    for (const { decisions } of compared)
      for (const [limit, decision] of decisions)
        if ("seeds" in decision && decision.seeds < SEEDS_FOR_RARE_EVENTS) decisions.delete(limit);
    await this.#playRounds(compared, SEEDS_FOR_RARE_EVENTS);
  }

  /** Each round has at least `least` seeds. */
  async #playRounds(checks: readonly Check[], least = 0): Promise<void> {
    for (let round = 0; checks.some(isOpen) && !this.#signal?.aborted; round++)
      await this.#playRound(checks.filter(isOpen), round, least);
  }

  async #playRound(checks: readonly Check[], round: number, least: number): Promise<void> {
    const plans = checks.map((check) => ({ check, ...this.#seedsOf(check, round, least) }));
    for (const check of checks) if (check.source.checkout) this.#failIfForeign(check);
    for (const [checkout, own] of groupBy(plans, ({ check }) => check.source.checkout))
      if (checkout) await this.#runCheckout(checkout, own, round);
    await this.#runTonight(
      plans.flatMap(({ check, seeds }) =>
        check.failure || check.source.checkout?.runsTonight ? [] : [[check.cell, seeds] as const],
      ),
    );
    for (const { check, seeds, isLast } of plans.filter(({ check }) => !check.failure)) {
      const runs = this.#runsIn(check, seeds);
      check.isOutOfTime = this.#secondsLeft <= 0;
      // The first run of a real cluster may fail on one side, and the next may pass.
      const isEarly = seeds.length < FEWEST_REAL && !isLast;
      for (const limit of check.limits.filter((each) => wantsRuns(check.decisions.get(each)))) {
        const isProvisional = least === 0 && seeds.length < SEEDS_FOR_RARE_EVENTS;
        // A night that has repeated every seed of a recorded reference says what so few seeds can miss.
        const isWhole = check.source.runs !== undefined && isLast && !check.isOutOfTime;
        const needsNoRoom = isSimulated(check.cell) && (isProvisional || isWhole);
        const decision = this.#decision(check, limit, runs, isLast, needsNoRoom);
        const goesOn = !isLast && !check.isOutOfTime && (isEarly || wantsRuns(decision));
        check.decisions.set(limit, "wantsRuns" in decision ? { ...decision, wantsRuns: goesOn } : decision);
      }
      if ([...check.decisions.values()].some(({ result }) => result === "open")) this.#failIfForeign(check);
    }
  }

  #failIfForeign(check: Check): void {
    const failure = this.#foreign.get(check.cell.id);
    if (failure) check.failure = failure;
  }

  #seedsOf({ cell, source: { checkout, runs } }: Check, round: number, least: number) {
    const own = cell.untilBudget ? 0 : cell.seeds.length;
    const isReal = !isSimulated(cell);
    const most = Math.min(runs?.length ?? Infinity, Math.max(isReal ? SEEDS.mostReal : SEEDS.most, 2 * own));
    const doubled = Math.max(SEEDS.first, Math.min(SEEDS.own, cell.seeds.length)) * 2 ** round;
    const count = Math.min(most, isReal && checkout ? round + 1 : Math.max(least, doubled));
    const seeds =
      isReal && checkout
        ? range(count)
        : runs && !isReal
          ? runs.slice(0, count).map(({ seed }) => seed)
          : this.#nextSeeds(cell, count);
    return { seeds, isLast: count === most };
  }

  /** The seeds that give a test `count` runs. A real cluster repeats no run, so any of the night's runs will do. */
  #nextSeeds(cell: Cell, count: number): readonly number[] {
    if (isSimulated(cell)) return range(count);
    const made = [...this.#tableOf(cell).keys()];
    const next = made.reduce((most, seed) => Math.max(most, seed + 1), cell.seeds.first);
    return [...made, ...range(count - made.length).map((i) => next + i)];
  }

  #runsIn(check: Check, seeds: readonly number[]): Runs {
    const { cell, source } = check;
    const at = (table: Table) => seeds.flatMap((seed) => table.get(seed) ?? []);
    if (source.checkout) {
      const made = {
        a: at(this.#tableIn(source.checkout, "a", cell)),
        b: at(this.#tableIn(source.checkout, "b", cell)),
      };
      const [a, b] = [passing(made.a), passing(made.b)];
      return { a, b, dropped: { a: made.a.length - a.length, b: made.b.length - b.length } };
    }
    const [made, wanted] = [at(this.#tableOf(cell)), new Set(seeds)];
    const b = passing(made);
    const a = source.runs?.filter(({ seed }) => !isSimulated(cell) || wanted.has(seed)) ?? b;
    if (!source.runs?.length || source.dropped === undefined) return { a, b };
    // Any change may make other seeds inconclusive, so the reference counts with the share of its runs that did not pass.
    const ofReference = Math.ceil((source.dropped * a.length) / source.runs.length);
    return { a, b, dropped: { a: ofReference, b: made.length - b.length } };
  }

  #decision(
    check: Check,
    { metric, percent }: Limit,
    runs: Runs,
    isFinal: boolean,
    needsNoRoom = false,
  ): Decision {
    const { cell, source, isOutOfTime } = check;
    if (!source.checkout && !isComparable(source, metric.name)) {
      const why = "another release of Faultline has measured the reference, and in another way";
      return { result: "open", obstacle: "other method", side: "a", why, wantsRuns: false };
    }
    const margin = Math.min(percent, metric.margin[isSimulated(cell) ? "simulated" : "real"]);
    const criteria = { margin, limit: percent, rivals: this.#rivals, looksOnce: false, isFinal };
    const looksAgain = !isSimulated(cell) && source.checkout !== undefined && !isFinal && !isOutOfTime;
    const isSameCode = !source.checkout && !source.runs;
    return decide(metric, runs, { ...criteria, looksAgain, needsNoRoom, isSameCode }, SIDES);
  }

  async #runCheckout(
    checkout: Checkout,
    plans: readonly { readonly check: Check; readonly seeds: readonly number[] }[],
    round: number,
  ): Promise<void> {
    const isReal = plans.some(({ check }) => !isSimulated(check.cell));
    for (const side of isReal && round % 2 === 1 ? (["b", "a"] as const) : (["a", "b"] as const)) {
      const due = plans.flatMap(({ check, seeds }) => {
        const table = this.#tableIn(checkout, side, check.cell);
        const batch = !check.failure && nextBatch(check.cell, seeds, table);
        return batch ? { check, table, batch } : [];
      });
      if (due.length === 0 || this.#secondsLeft <= 0 || (side === "b" && !checkout.runsTonight)) continue;
      try {
        const batches = due.map(({ batch }) => batch);
        const { trials, methods, refused, seconds } = await checkout.run(side, batches, this.#secondsLeft);
        this.#secondsLeft -= seconds;
        for (const { check, table } of due) {
          const own = trials.filter(({ cell }) => cell === check.cell.id);
          const reason = refused.get(check.cell.id);
          const unbuilt = this.#evidenceOf(check.cell).code.find(
            ({ kind, name, isDependency }) =>
              kind === "program" && !isDependency && !checkout.hasWritten(name),
          );
          if (reason !== undefined)
            check.failure = new Unavailable(`${SIDES[side]} cannot run the test: ${reason}`);
          else if (check.limits.some(({ metric }) => !isComparable({ methods }, metric.name)))
            check.failure = new Unavailable(
              "the reference has a release of Faultline that measures in another way",
            );
          else if (unbuilt) {
            check.isUnbuilt = true;
            check.failure = new Unavailable(
              `the build of the reference does not write the program ${unbuilt.name}, so both sides would run the same code`,
            );
          } else this.#absorb(own, table, side === "b");
        }
      } catch (error) {
        if (this.#signal?.aborted) return;
        if (!(error instanceof Unavailable)) throw error;
        for (const { check } of due) check.failure = error;
      }
    }
  }

  async #runTonight(wanted: readonly (readonly [Cell, readonly number[]])[]): Promise<void> {
    for (let isGrowing = true; isGrowing && this.#secondsLeft > 0 && !this.#signal?.aborted;) {
      const due = wanted.flatMap(([cell, seeds]) => {
        const batch = nextBatch(cell, seeds, this.#tableOf(cell));
        return batch && !this.#foreign.has(cell.id) ? withSeeds(cell, batch.first, batch.seeds) : [];
      });
      if (due.length === 0) return;
      const [began, sizeOf] = [Date.now(), () => String(due.map((cell) => this.#tableOf(cell).size))];
      const before = sizeOf();
      const trials = groupBy(await this.#runCells(due, this.#secondsLeft), ({ cell }) => cell);
      for (const cell of due) {
        const own = trials.get(cell.id) ?? [];
        const other = this.#evidenceOf(cell).otherCodeIn(own);
        const why =
          other && `further runs differ from the night's own runs in the ${other.kind} ${other.name}`;
        if (why) this.#foreign.set(cell.id, new Unavailable(why, SAME_SETUP));
        else this.#absorb(own, this.#tableOf(cell), true);
      }
      this.#secondsLeft -= (Date.now() - began) / 1_000;
      isGrowing = sizeOf() !== before;
    }
  }

  #absorb(trials: readonly Trial[], table: Table, isTonight: boolean): void {
    this.runs += trials.length;
    for (const trial of trials.toSorted((x, y) => x.seed - y.seed)) {
      // A run that the time has cut short, or that could not be made, may pass on another night.
      if (isTonight || trial.status === "valid" || (trial.status !== "broken" && this.#secondsLeft > 0))
        table.set(trial.seed, measurementOf(trial));
      if (!isTonight || trial.status !== "invalid") continue;
      const earlier = [
        ...(this.#own.get(trial.cell) ?? []),
        ...this.failures.filter(({ cell }) => cell === trial.cell),
      ];
      const seen = new Set(earlier.flatMap(failuresIn).map(signatureOf));
      if (failuresIn(trial).some((failure) => !seen.has(signatureOf(failure)))) this.failures.push(trial);
    }
  }

  #tableOf({ id }: Cell): Table {
    const table = this.#tonight.get(id) ?? tableOf((this.#own.get(id) ?? []).map(measurementOf));
    this.#tonight.set(id, table);
    return table;
  }

  #tableIn(checkout: Checkout, side: "a" | "b", cell: Cell): Table {
    if (side === "b" && isSimulated(cell)) return this.#tableOf(cell);
    const stable = side === "a" ? checkout.keyOf(cell.id) : undefined;
    // A key that begins with a space holds only for tonight.
    const key = stable ?? ` ${side} ${cell.id}`;
    const table = this.#ofCommits.get(key) ?? tableOf((stable && this.#cached(stable)) || []);
    this.#ofCommits.set(key, table);
    return table;
  }
}

function withSeeds({ untilBudget: _, ...cell }: Cell, first: number, length: number): Cell {
  return { ...cell, seeds: { first, length }, isContinued: true };
}

function isOpen({ limits, decisions, failure }: Check): boolean {
  return failure === undefined && limits.some((limit) => wantsRuns(decisions.get(limit)));
}

function wantsRuns(decision: Decision | undefined): boolean {
  return decision === undefined || ("wantsRuns" in decision && decision.wantsRuns === true);
}

/** The first range of the `seeds` that the table lacks. The range may include a few seeds that are not needed. */
function nextBatch({ id }: Cell, seeds: readonly number[], table: Table): Seeds | undefined {
  const missing = seeds.filter((seed) => !table.has(seed)).sort((x, y) => x - y);
  const [first] = missing;
  if (first === undefined) return undefined;
  const last = missing.findLast((seed, i) => seed - first <= 2 * i + SEEDS.first) ?? first;
  return { test: id, first, seeds: last - first + 1 };
}

/** The sum of the normal quantiles for the interval of the test (99.8%, with its allowance for skew) and for its power (99%). */
const QUANTILES = 5.2;

function runsNeeded({ metric, percent }: Limit, cell: Cell, runs: readonly Measurement[]): number {
  const { times, tries, unbounded } = countIn(metric, runs);
  if (unbounded === times) return 0;
  const values = runs.flatMap(({ figures }) => figures?.[metric.name] ?? []);
  const { mean, deviation } = moments(isGeometric(metric) ? values.map(logOf) : values);
  const valuesFor = (bound: number): number => {
    // A plain mean is compared with the reference times the bound, which scales the spread of the reference too.
    const [allowed, spreads] = isGeometric(metric)
      ? [Math.log(bound), 2]
      : [Math.max(metric.least, mean * (bound - 1)), 1 + bound ** 2];
    return spreads * ((QUANTILES * deviation) / allowed) ** 2;
  };
  const bound = 1 + percent / 100;
  const many = Math.max(valuesFor(bound), SEEDS_FOR_RARE_EVENTS);
  const closer = bound / roomForRareRuns(metric, 0);
  const few = isSimulated(cell) || closer <= 1 ? Infinity : valuesFor(closer);
  return Math.ceil((Math.min(few, many) * tries) / times);
}

function passing(runs: readonly Measurement[]): readonly Measurement[] {
  return runs.filter(({ figures }) => figures !== undefined);
}

function tableOf(runs: readonly Measurement[]): Table {
  return new Map(runs.map((run) => [run.seed, run]));
}

function range(length: number): readonly number[] {
  return Array.from({ length }, (_, i) => i);
}

/** The progress of a suite, cell by cell: which cells run, and which have finished. */

import { nameOf } from "../../../reports/explain/name.ts";
import type { Acceptance } from "../../findings/accepted.ts";
import { isNamed, signatureOf, type Violation } from "../../findings/violation.ts";
import type { CellsProgress } from "../progress.ts";
import { remarkOn } from "./cell-table.ts";
import { countsInColumns, figuresOfCell } from "./figures.ts";
import type { CellEvent } from "./session.ts";
import { type Cell, isSimulated, type Suite } from "./suite.ts";
import { type CellSummary, type SuiteSummary, summarize } from "./summary.ts";
import { failuresIn, type Trial } from "./trial.ts";

interface Track {
  readonly cell: Cell;
  /** By seed. */
  readonly trials: Map<number, Trial>;
  /** How many of its trials are running. */
  running: number;
  hasFailed: boolean;
  /** The state with which it was reported. */
  reported?: CellEvent["state"];
}

/** Reads the headline of a violation from the directory of a stored run. */
type HeadlineReader = (run: string, violations: readonly Violation[]) => string | undefined;

export class SuiteProgress {
  readonly #suite: Suite;
  readonly #tracks: ReadonlyMap<string, Track>;
  readonly #accepted: readonly Acceptance[];
  readonly #notify: (event: CellEvent) => void;
  readonly #readHeadline: HeadlineReader;
  #hasStarted = false;

  /** `cells` have all the seeds that the budget may reach. */
  constructor(
    suite: Suite,
    cells: readonly Cell[],
    accepted: readonly Acceptance[],
    notify: (event: CellEvent) => void,
    readHeadline: HeadlineReader,
  ) {
    this.#suite = suite;
    const trackOf = (cell: Cell): Track => ({
      cell,
      trials: new Map(),
      running: 0,
      hasFailed: false,
    });
    this.#tracks = new Map(cells.map((cell) => [cell.id, trackOf(cell)]));
    this.#accepted = accepted;
    this.#notify = notify;
    this.#readHeadline = readHeadline;
  }

  /** Reports the cells that cannot run here, and those that had finished before the suite was resumed. */
  start(): void {
    for (const track of this.#tracks.values()) {
      // These run again.
      for (const [seed, { status }] of track.trials) if (status === "broken") track.trials.delete(seed);
      if (isDone(track) || [...track.trials.values()].some((trial) => this.#fails(track, trial)))
        this.#report(track);
    }
    this.#hasStarted = true;
  }

  /** A cell is reported when its last trial ends, or as soon as a trial fails it. */
  absorb(trial: Trial): void {
    const track = this.#tracks.get(trial.cell);
    track?.trials.set(trial.seed, trial);
    if (track === undefined || !this.#hasStarted) return;
    const fails = this.#fails(track, trial);
    track.hasFailed ||= fails;
    // A headline needs a stored run. A failure is not stored if another trial, which may still run, stores the same one.
    const isReady = (fails && trial.run !== undefined) || (track.hasFailed && track.running <= 1);
    if (isReady || isDone(track)) this.#report(track);
  }

  /** Reports the cells that the budget or an interruption has ended. */
  stop(): void {
    for (const track of this.#tracks.values()) if (track.trials.size > 0) this.#report(track);
  }

  /** Reports a cell again if its runs have passed, and the review has failed it. */
  revise(suite: Pick<SuiteSummary, "cells" | "broken" | "trend">): void {
    for (const cell of suite.cells)
      if (cell.state === "invalid" && this.#tracks.get(cell.id)?.reported === "valid") {
        const text = `after the review: ${remarkOn(cell, suite)}`;
        this.#notify({ kind: "cell", id: cell.id, state: cell.state, text });
      }
  }

  /** Counts a trial that has just begun as running, until it ends. */
  follow({ id }: Cell, trial: Promise<void>): Promise<void> {
    const track = this.#tracks.get(id) as Track;
    track.running++;
    return trial.finally(() => track.running--);
  }

  /** `casesOf` counts the cases of a cell's trials that are exploring. */
  cells(casesOf: (id: string) => number | undefined): CellsProgress {
    const tracks = [...this.#tracks.values()];
    const running = tracks.filter((track) => track.running > 0);
    return {
      total: tracks.length,
      done: tracks.filter((track) => isDone(track) && track.running === 0).length,
      running: running.map(({ cell, trials }) => ({
        id: cell.id,
        isReal: !isSimulated(cell),
        trial: Math.min(trials.size + 1, cell.seeds.length),
        planned: Number.isFinite(cell.seeds.length) ? cell.seeds.length : undefined,
        cases: casesOf(cell.id),
      })),
    };
  }

  /** Whether the trials so far say anything about the time of the others. A real or an exploring trial takes far longer. */
  get isUniform(): boolean {
    const cells = Array.from(this.#tracks.values(), ({ cell }) => cell);
    return new Set(cells.map((cell) => (cell.explore ? "exploring" : isSimulated(cell)))).size === 1;
  }

  /** Only the review at the end can say whether a failure is an accepted finding, so a similar one does not count yet. */
  #isExpected({ cell }: Track, name: string): boolean {
    return cell.known.includes(name) || this.#mayBeAccepted(name);
  }

  #mayBeAccepted(name: string): boolean {
    return this.#accepted.some(({ patterns }) => patterns.some((pattern) => isNamed(pattern, name)));
  }

  #fails(track: Track, trial: Trial): boolean {
    const names = failuresIn(trial).map(signatureOf);
    // An accepted finding includes what follows from its violation, such as the same loss as another checker has seen it.
    const causes = (trial.seen ?? []).flatMap(({ violations }) => violations);
    if (causes.length > 0 && causes.every(({ failure }) => this.#mayBeAccepted(signatureOf(failure))))
      return false;
    return (
      trial.status === "invalid" &&
      !(names.length > 0 && names.every((name) => this.#isExpected(track, name)))
    );
  }

  /** The name of the violation that fails the cell. Only the review has its headline, which is that of a shrunk run. */
  #nameOf(track: Track, trial: Trial): string {
    const failure = failuresIn(trial).find((each) => !this.#isExpected(track, signatureOf(each)));
    if (failure === undefined) return trial.summary;
    const run = failure.run ?? trial.run;
    const seen = trial.seen?.slice(0, failure.run === undefined ? 1 : undefined) ?? [];
    const all = seen.flatMap(({ violations }) => violations);
    // What a client saw after a broken invariant is not among them, but the invariant's headline describes it.
    const failing = all.filter((each) => !this.#isExpected(track, signatureOf(each.failure)));
    const headline = run && failing.length > 0 ? this.#readHeadline(run, failing) : undefined;
    return `${nameOf({ signature: signatureOf(failure), headline })}, with seed ${trial.seed}`;
  }

  #report(track: Track): void {
    if (track.reported !== undefined) return;
    const { cell } = track;
    const trials = [...track.trials.values()];
    const summary = summarize(this.#suite, [cell], trials, "").cells[0] as CellSummary;
    const failed = trials.filter((trial) => this.#fails(track, trial));
    const failing = failed.find(({ run }) => run !== undefined) ?? failed[0];
    const isInDoubt = failing === undefined && summary.state === "invalid";
    const state = failing ? "invalid" : isInDoubt ? "review" : summary.state;
    const text = failing ? this.#nameOf(track, failing) : textOf(state, summary, trials);
    track.reported = state;
    this.#notify({ kind: "cell", id: cell.id, state, text });
  }
}

function textOf(
  state: CellEvent["state"],
  { impossible, ineffectiveFaults, incomplete }: CellSummary,
  trials: readonly Trial[],
): string {
  const summaryOf = (status: string): string =>
    trials.find((trial) => trial.status === status)?.summary ?? "";
  if (state === "review") return `a failure that resembles an accepted finding: ${summaryOf("invalid")}`;
  if (state === "broken" || state === "unknown") return summaryOf(state);
  if (state === "vacuous")
    return incomplete ?? `these faults never took effect: ${ineffectiveFaults.join(", ")}`;
  return impossible ?? countsInColumns(figuresOfCell(trials));
}

function isDone({ cell, trials }: Track): boolean {
  return cell.impossible !== undefined || trials.size >= cell.seeds.length;
}

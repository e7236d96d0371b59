/**
 * Decides which trial of a suite begins next. Trials go seed by seed over all cells, so that a budget that ends early has
 * covered each cell. A real trial takes a hundred times as long as a simulated one, so a suite that fills a budget shares
 * out time instead of trials. Real clusters then keep one job, or half the time of the only job, and the real cells
 * share that time.
 */

import { type Cell, isSimulated } from "./suite.ts";
import { keyOf } from "./trial.ts";

export interface Due {
  readonly cell: Cell;
  readonly seed: number;
  /** Its position among the trials of all cells. */
  readonly turn: number;
}

/** The trials of one real cell, or those of all simulated cells. */
interface Queue {
  readonly rest: Generator<Due, undefined>;
  head: Due | undefined;
  running: number;
  /** The milliseconds that its finished trials have taken. */
  used: number;
}

/** How many trials a simulated hunt gets in each round after the first, in which every other cell gets one. */
const HUNT_TURNS = 100;
/** A real hunt gets as much time as so many other real cells, since each of its trials is another test. */
const HUNT_SHARES = 4;

export class Turns {
  readonly #simulated: Queue;
  readonly #real: readonly Queue[];
  readonly #turnsPerRound: number;
  readonly #fillsBudget: boolean;
  readonly #now: () => number;

  /** `over` has the keys of the trials that need not run, and `now` is in milliseconds. */
  constructor(cells: readonly Cell[], over: ReadonlySet<string>, now: () => number) {
    const queueOf = (isWanted: (cell: Cell) => boolean): Queue => {
      const rest = dueIn(cells, isWanted, over);
      return { rest, head: rest.next().value, running: 0, used: 0 };
    };
    this.#simulated = queueOf(isSimulated);
    this.#real = cells.filter((cell) => !isSimulated(cell)).map((own) => queueOf((cell) => cell === own));
    this.#turnsPerRound = cells.length;
    this.#fillsBudget = cells.some(({ seeds, impossible }) => !impossible && seeds.length === Infinity);
    this.#now = now;
  }

  /** Passes the next trial to `run`, if one is due. At most so many real `clusters` run at a time. */
  begin(clusters: number, run: (due: Due) => Promise<void> | undefined): Promise<void> | undefined {
    const queue = this.#next(clusters);
    const due = queue.head;
    if (due === undefined) return undefined;
    queue.head = queue.rest.next().value;
    const began = this.#now();
    const trial = run(due);
    if (trial !== undefined) queue.running++;
    return trial?.finally(() => {
      queue.running--;
      queue.used += this.#now() - began;
    });
  }

  #next(clusters: number): Queue {
    const simulated = this.#simulated;
    const total = (field: "running" | "used"): number =>
      this.#real.reduce((sum, each) => sum + each[field], 0);
    const turn = ({ head }: Queue): number => head?.turn ?? Infinity;
    const lead = (a: Queue, b: Queue): number =>
      this.#fillsBudget ? a.running - b.running || usedPerShare(a) - usedPerShare(b) : 0;
    const [real] = this.#real.filter(({ head }) => head).sort((a, b) => lead(a, b) || turn(a) - turn(b));
    if (real === undefined || total("running") >= clusters) return simulated;
    const byTurn = turn(real) < turn(simulated) ? real : simulated;
    if (!this.#fillsBudget || simulated.head === undefined) return byTurn;
    if (simulated.running !== total("running"))
      return simulated.running > total("running") ? real : simulated;
    if (turn(byTurn) < this.#turnsPerRound) return byTurn;
    return total("used") <= simulated.used ? real : simulated;
  }
}

function usedPerShare({ used, head }: Queue): number {
  return head?.cell.hunt ? used / HUNT_SHARES : used;
}

/** One at a time: a suite with a budget may plan far more trials than fit into memory. */
function* dueIn(
  cells: readonly Cell[],
  isWanted: (cell: Cell) => boolean,
  over: ReadonlySet<string>,
): Generator<Due, undefined> {
  let left = [...cells.entries()].filter(([, cell]) => cell.impossible === undefined && isWanted(cell));
  for (let round = 0; left.length > 0; round++) {
    for (const [position, cell] of left) {
      const end = Math.min(cell.seeds.length, trialsBefore(round + 1, cell));
      for (let i = trialsBefore(round, cell); i < end; i++) {
        const seed = cell.seeds.first + i * (cell.seeds.step ?? 1);
        if (!over.has(keyOf({ cell: cell.id, seed })))
          yield { cell, seed, turn: round * cells.length + position };
      }
    }
    left = left.filter(([, cell]) => cell.seeds.length > trialsBefore(round + 1, cell));
  }
}

function trialsBefore(round: number, cell: Cell): number {
  return cell.hunt && isSimulated(cell) && round > 0 ? 1 + (round - 1) * HUNT_TURNS : round;
}

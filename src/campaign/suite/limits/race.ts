/** Compares tests with their references. A night and `--against` differ only in where they make the runs of each side. */
import { groupBy } from "../../../../core/history/group.ts";
import type { Measurement } from "../../../decide/measurement.ts";
import type { Answer, Arm } from "../../../decide/question.ts";
import { race } from "../../../decide/race.ts";
import type { SideName } from "../commits/tests.ts";
import { measurementOf } from "../readings.ts";
import { type Cell, isSimulated } from "../suite.ts";
import type { Trial } from "../trial.ts";
import { questionOf } from "./question.ts";

/** The seconds for measuring runs, unless the user gives a budget. */
export const USUAL_SECONDS = 1_200;

/** Why a test cannot be compared with its reference. `step` is a sentence, if something else helps than another reference. */
export class Unavailable extends Error {
  readonly step: string | undefined;

  constructor(why: string, step?: string) {
    super(why);
    this.step = step;
  }
}

interface Runs extends Arm {
  readonly runs: Measurement[];
  /** The seed of its first run, if that is not 0. */
  readonly first?: number;
}

/** One test, with the measuring runs of its reference, `a`, and of the code that is checked, `b`. */
export interface Contest extends Readonly<Record<SideName, Runs>> {
  readonly cell: Cell;
  /** For each metric that is compared, the percentage by which B may be worse. */
  readonly margins: ReadonlyMap<string, number>;
  /** Once this is set, the test gets no further runs and no answers. */
  failure?: Unavailable | undefined;
}

/** Measuring runs of one test. */
export interface Seeds<Own extends Contest = Contest> {
  readonly contest: Own;
  readonly first: number;
  readonly seeds: number;
}

export interface Players<Own extends Contest> {
  /** Makes the runs on one side, within so many seconds. It resolves with the seconds that they took, without builds. */
  play(
    side: SideName,
    batches: readonly Seeds<Own>[],
    seconds: number,
  ): Promise<{ readonly trials: readonly Trial[]; readonly seconds: number }>;
  /** It is asked before each round, and may then declare a side recorded, so that its test gets no further seeds. */
  goesOn(): boolean;
}

export interface Raced<Own> {
  readonly contest: Own;
  readonly metric: string;
  readonly answer: Answer;
  /** Whether the time has ended before the seeds. */
  readonly isOutOfTime: boolean;
}

/** Real clusters come last, since they would use up the `seconds`. */
export async function raceTests<Own extends Contest>(
  contests: readonly Own[],
  players: Players<Own>,
  seconds: number,
): Promise<Raced<Own>[]> {
  const time = { left: seconds };
  const raced: Raced<Own>[] = [];
  for (const isReal of [false, true]) {
    const own = contests.filter(({ cell }) => isSimulated(cell) !== isReal);
    const asked = own.flatMap((contest) =>
      [...contest.margins].map(([metric, margin]) => {
        const { probeInterval } = contest.cell.plan;
        return { contest, ...questionOf(metric, margin, { a: contest.a, b: contest.b, probeInterval }) };
      }),
    );
    let isOutOfTime = false;
    const answers = await race({
      questions: () => asked.filter(({ contest }) => contest.failure === undefined),
      async run(wanted) {
        if (!players.goesOn()) return false;
        const open = own.filter(({ b }) => !b.isRecorded);
        isOutOfTime = !(await playRound(open, wanted, players, time));
        return !isOutOfTime;
      },
    });
    for (const question of asked) {
      const answer = answers.get(question);
      if (answer) raced.push({ contest: question.contest, metric: question.metric, answer, isOutOfTime });
    }
  }
  return raced;
}

/** Gives both sides of each test so many seeds, and asks no question. */
export async function playSeeds<Own extends Contest>(
  contests: readonly Own[],
  seedsOf: (contest: Own) => number,
  players: Players<Own>,
  seconds: number,
): Promise<void> {
  const wanted = new Map(
    contests.flatMap((each) => [each.a, each.b].map((arm) => [arm, seedsOf(each)] as const)),
  );
  await playRound(contests, wanted, players, { left: seconds });
}

/**
 * Resolves to false if the time has ended. The sides of a real cluster take turns after each seed, so that a busy spell of
 * the machine slows both alike.
 */
async function playRound<Own extends Contest>(
  contests: readonly Own[],
  wanted: ReadonlyMap<Arm, number>,
  players: Players<Own>,
  time: { left: number },
): Promise<boolean> {
  const dueOn = (side: SideName): Seeds<Own>[] =>
    contests.flatMap((contest) => {
      const { runs, first = 0 } = contest[side];
      const lacking = (wanted.get(contest[side]) ?? 0) - runs.length;
      const seeds = isSimulated(contest.cell) || contest.a.isRecorded ? lacking : Math.min(1, lacking);
      return seeds > 0 && !contest.failure ? { contest, first: first + runs.length, seeds } : [];
    });
  const busy = (order: readonly SideName[]): SideName[] => order.filter((side) => dueOn(side).length > 0);
  for (let order: SideName[] = ["a", "b"]; busy(order).length > 0; order = order.toReversed()) {
    let isWhole = true;
    for (const [i, side] of busy(order).entries()) {
      if (time.left <= 0) return false;
      const batches = dueOn(side);
      const isShared = i === 0 && busy(order).length > 1;
      const { trials, seconds } = await players.play(side, batches, time.left / (isShared ? 2 : 1));
      time.left -= seconds;
      const byTest = groupBy(trials, ({ cell }) => cell);
      for (const { contest, seeds: count } of batches) {
        const made = byTest.get(contest.cell.id) ?? [];
        contest[side].runs.push(...made.map(measurementOf).sort((x, y) => x.seed - y.seed));
        if (made.length < count && !contest.failure) isWhole = false;
      }
    }
    if (!isWhole) return false;
  }
  return true;
}

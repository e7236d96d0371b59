/** Chooses the next script that holds a thread, under one workload. It lists a scenario's points, and then tries them in turn. */
import type { PlanInput } from "../../../../core/plan.ts";
import { hashLabel, seededRandom } from "../../../../core/runtime/random.ts";
import { type Omission, routine } from "../../../../core/scope.ts";
import { sumOf } from "../../../../core/statistics.ts";
import { type Stallable, type StallScenario, StallWriter } from "../../../search/scripts/stalls.ts";
import { amount, HUNT_ENDED, MORE_TIME, ONLY_SMALL_CASES, omitted, RUN_A_HUNT } from "../../scope.ts";
import { type Pending, RANKS } from "./cases.ts";
import { SEEDS } from "./plans.ts";
import { inOrder, isOnDisk, keyOfPoint } from "./stall-order.ts";
import type { ScriptObservation } from "./trial.ts";

/** How many such scripts an exploration runs, since it has to run all that it lists. */
const MOST_EXPLORED = 24;
/** The turns by which each scenario begins later than the one before, and by which a point waits for each penalty. */
const TURNS = { scenario: 0.5, penalty: 3 };
/**
 * A point is tried again, at a later arrival and with the other ending. That happens after so many times its first turn,
 * and so many further turns.
 */
const SECOND_PASS = { times: 3, further: 20 };
/** A load with which many calls are under way at once. */
const LOAD: PlanInput = { rate: 60, concurrency: 9 };
const FAILOVER_SECONDS = { least: 0.5, usual: 2, most: 8 };

export type Store = Omit<Stallable, "failoverSeconds">;

interface Queued {
  readonly turn: number;
  readonly pending: Pending;
}

export class StallSearch {
  readonly #store: () => Store;
  readonly #seed: number;
  readonly #isHunt: boolean;
  #queue: Queued[] = [];
  /** The names of the scenarios that have been begun, and of those whose script without a point did not pass. */
  readonly #begun = new Set<string>();
  readonly #unlisted = new Set<string>();
  /** The points of the scenarios without a disturbance of their own. */
  readonly #ordinary = new Set<string>();
  /** The points that are listed, and have no result. */
  #untried = 0;
  #count = 0;
  #slowestFailover: number | undefined;

  /** `store` returns what is known by now, which may allow further scenarios. */
  constructor(store: () => Store, seed: number, isHunt: boolean) {
    this.#store = store;
    this.#seed = seed;
    this.#isHunt = isHunt;
  }

  /** Gets every script of its workload. */
  absorb({ round }: Pending, { failovers = [] }: ScriptObservation): void {
    if (round && failovers.length > 0)
      this.#slowestFailover = Math.max(this.#slowestFailover ?? 0, ...failovers);
  }

  /** Offers scripts to `add` until it takes one. */
  offer(add: (pending: Pending) => boolean): void {
    while (this.#isHunt || this.#count < MOST_EXPLORED) {
      const pending = this.#next();
      if (pending === undefined) return;
      if (add(pending)) return void this.#count++;
    }
  }

  /** What the searches of all workloads have left out. */
  static notTried(searches: readonly StallSearch[], isHunt: boolean): Omission[] {
    const sum = (count: (search: StallSearch) => number): number => sumOf(searches.map(count));
    const ofScenarios = (count: number, noun: string): string[] =>
      amount(count, noun).map((scenarios) => `pausing a thread in ${scenarios}`);
    const unbegun = sum(
      (each) => each.#writer.scenarios().filter(({ name }) => !each.#begun.has(name)).length,
    );
    const left = [
      ...amount(
        sum((each) => each.#untried),
        "place",
      ).map((places) => `pausing a thread at ${places} in the code`),
      ...ofScenarios(unbegun, "more fault scenario"),
    ];
    return [
      ...routine(isHunt ? omitted(left, HUNT_ENDED, MORE_TIME) : omitted(left, ONLY_SMALL_CASES, RUN_A_HUNT)),
      ...omitted(
        ofScenarios(
          sum((each) => each.#unlisted.size),
          "fault scenario",
        ),
        "the run without a pause did not pass, or found no place to pause",
      ),
    ];
  }

  get #writer(): StallWriter {
    const { least, usual, most } = FAILOVER_SECONDS;
    const seconds = Math.min(most, Math.max(least, this.#slowestFailover ?? usual));
    return new StallWriter({ ...this.#store(), failoverSeconds: Math.ceil(10 * seconds) / 10 });
  }

  #next(): Pending | undefined {
    const writer = this.#writer;
    const scenario = writer.scenarios().find(({ name }) => !this.#begun.has(name));
    const turn = this.#begun.size * TURNS.scenario;
    if (scenario === undefined || (this.#queue[0]?.turn ?? Infinity) <= turn) {
      const pending = this.#queue.shift()?.pending;
      const learn = (): void => {
        if (!pending?.repeatsPoint) this.#untried--;
      };
      return pending && { ...pending, learn };
    }
    this.#begun.add(scenario.name);
    const isLoaded = scenario.steps.some(({ load }) => load);
    const settings = { seed: hashLabel(this.#seed, scenario.name) % SEEDS, ...(isLoaded && LOAD) };
    const learn: Pending["learn"] = (result) => this.#list(writer, scenario, settings, turn, result);
    return { rank: RANKS.stall, steps: writer.survey(scenario), settings, learn };
  }

  #list(
    writer: StallWriter,
    scenario: StallScenario,
    settings: PlanInput,
    from: number,
    { validity, stallPoints = [] }: ScriptObservation,
  ): void {
    // Whatever has kept that script from passing would meet each of its points again.
    if (validity !== "valid" || stallPoints.length === 0) return void this.#unlisted.add(scenario.name);
    const ranked = inOrder(stallPoints, scenario.hasOwnPoints ? this.#ordinary : new Set());
    if (!scenario.hasOwnPoints) for (const point of stallPoints) this.#ordinary.add(keyOfPoint(point));
    const random = seededRandom(this.#seed).fork(scenario.name);
    const queued = ranked.flatMap(({ point, penalty }, i): Queued[] => {
      const turn = from + (i + TURNS.penalty * penalty) / scenario.weight;
      const restarts = scenario.needsRestart === true || isOnDisk(point);
      const at = (nth: number, withRestart: boolean): Pending => {
        const steps = writer.atPoint(scenario, { ...point, nth }, withRestart);
        return { event: "stall point", rank: RANKS.stall, steps, settings };
      };
      // A later arrival lies further within the disturbance.
      const later = point.count > 1 ? [at(point.nth + random.between(1, point.count - 1), restarts)] : [];
      return [
        { turn, pending: at(point.nth, restarts) },
        ...[...later, at(point.nth, !restarts)].map((pending) => ({
          turn: SECOND_PASS.times * turn + SECOND_PASS.further,
          pending: { ...pending, repeatsPoint: true },
        })),
      ];
    });
    this.#untried += ranked.length;
    this.#queue = [...this.#queue, ...queued].sort((a, b) => a.turn - b.turn);
  }
}

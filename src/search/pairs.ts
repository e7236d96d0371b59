/**
 * Runs every pair of faults, with a few short runs each. A swarm draws a handful of faults from a short list, so most
 * pairs never occur in it. Overlapping faults are where both the system's recovery and the nemesis's heals are least
 * tested.
 */

import type { Fault } from "../../core/fault.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { FaultCount, RunResult } from "../../core/result.ts";

type Pair = readonly [string, string];

export interface PairRun {
  /** All runs of a pair share this object. */
  readonly pair: Pair;
  readonly input: PlanInput;
}

export interface PairOptions {
  readonly faults: readonly Pick<Fault, "name" | "provokedBy">[];
  /** The workloads, which the runs of a pair take in turn. */
  readonly workloads: readonly string[];
  readonly runsPerPair: number;
  readonly firstSeed: number;
  /** The faults that a run of this input would have: a swarm draws only some of those it is given. */
  drawn(input: PlanInput): readonly string[];
}

/** Short runs with frequent faults, so that two of them overlap. The plan's own settings take precedence. */
const BRIEF = { duration: 12, faultInterval: 2, rate: 20 } as const;
/** If none of this many seeds draws all faults of a run, one of the faults does not apply to its workload. */
const MOST_SEEDS = 100;

/** The runs are ordered in rounds, so that an interrupted sweep has seen every pair. No two runs have the same seed. */
export function pairRuns(base: PlanInput, options: PairOptions): readonly PairRun[] {
  const { faults, workloads, runsPerPair } = options;
  const pairs = faults.flatMap((a, i) =>
    faults.slice(i + 1).map((b) => {
      const pair: Pair = [a.name, b.name];
      return {
        pair,
        names: [...new Set([...pair, ...[a, b].flatMap(({ provokedBy }) => provokedBy ?? [])])],
      };
    }),
  );
  let seed = options.firstSeed;
  const inputFor = (names: string[], turn: number): PlanInput => {
    for (let tries = 0; ; tries++) {
      const passed = Math.floor(tries / MOST_SEEDS);
      const workload = workloads[(turn + passed) % workloads.length] as string;
      const input = { ...BRIEF, ...base, workload, faults: names, seed: seed++ };
      if (passed === workloads.length || options.drawn(input).length === names.length) return input;
    }
  };
  return Array.from({ length: runsPerPair }, (_, round) =>
    pairs.map(({ pair, names }, i) => ({ pair, input: inputFor(names, round + i) })),
  ).flat();
}

export interface PairCoverage {
  readonly pairs: number;
  /** The pairs without a valid run. */
  readonly unknown: readonly Pair[];
  /** The pairs with valid runs, but none in which both faults took effect. */
  readonly apart: readonly Pair[];
  /**
   * Seeds that may be unknown, since a short run may have too few successes to check: the cluster was seen to recover,
   * and both the pair and the workload have a valid run.
   */
  readonly excused: ReadonlySet<number>;
}

/** What the `results` of some or all of the `runs` have shown of their pairs. */
export function pairCoverage(
  runs: readonly PairRun[],
  results: readonly (Pick<RunResult, "validity"> & {
    readonly faults: readonly FaultCount[];
    readonly seed: number;
    readonly undecided: readonly string[];
  })[],
): PairCoverage {
  const bySeed = new Map(runs.map((run) => [run.input.seed, run]));
  const runOf = (seed: number) => bySeed.get(seed) as PairRun;
  const checked = new Set<string | undefined>();
  const [tried, valid, together] = [new Set<Pair>(), new Set<Pair>(), new Set<Pair>()];
  for (const { seed, validity, faults } of results) {
    const { pair, input } = runOf(seed);
    tried.add(pair);
    if (validity !== "valid") continue;
    valid.add(pair);
    checked.add(input.workload);
    if (pair.every((name) => faults.some((each) => each.fault === name && each.hits > 0))) together.add(pair);
  }
  const excused = results.filter(({ seed, undecided }) => {
    const { pair, input } = runOf(seed);
    return valid.has(pair) && checked.has(input.workload) && !undecided.includes("liveness");
  });
  return {
    pairs: tried.size,
    unknown: [...tried].filter((pair) => !valid.has(pair)),
    apart: [...valid].filter((pair) => !together.has(pair)),
    excused: new Set(excused.map(({ seed }) => seed)),
  };
}

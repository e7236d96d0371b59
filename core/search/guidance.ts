/**
 * Search that learns from what was reached. A cell is something that happened inside the cluster while some fault was
 * in force; whoever comes to a rare one is varied, in the hope for its neighbours (M. Böhme, V.-T. Pham and
 * A. Roychoudhury, "Coverage-based greybox fuzzing as Markov chain", CCS 2016; R. Meng et al., "Greybox fuzzing of
 * distributed systems", CCS 2023).
 */
import type { Plan, PlanInput } from "../plan.ts";
import type { Run } from "../runner/run.ts";
import { type Random, seededRandom } from "../runtime/random.ts";
import { settingsOf } from "./hints.ts";

/** Part of the plans that owe nothing to others. */
const FRESH = 0.3;
/** Cells of which the rarest is looked for. */
const DRAWN = 8;

interface Cell {
  /** Runs that came to it. */
  runs: number;
  /** The latest of their plans. */
  plan: Plan;
}

export class Guidance {
  readonly #input: PlanInput;
  readonly #resolve: (input: PlanInput) => Plan;
  readonly #cells = new Map<string, Cell>();
  readonly #names: string[] = [];

  /** `resolve` gives the whole plan of an input, with what a swarm draws for it. */
  constructor(input: PlanInput, resolve: (input: PlanInput) => Plan) {
    this.#resolve = resolve;
    this.#input = input;
  }

  /** What to run with this seed, which depends on all that was learnt so far. */
  next(seed: number): Plan {
    const fresh = this.#resolve({ ...this.#input, seed, swarm: true });
    const random = seededRandom(seed).fork("guidance");
    return this.#names.length === 0 || random.chance(FRESH) ? fresh : vary(this.#rare(random), fresh, random);
  }

  learn(plan: Plan, cells: readonly string[]): void {
    for (const name of cells) {
      const cell = this.#cells.get(name);
      if (cell === undefined) {
        this.#cells.set(name, { runs: 1, plan });
        this.#names.push(name);
      } else {
        cell.runs++;
        cell.plan = plan;
      }
    }
  }

  #rare(random: Random): Plan {
    const drawn = Array.from({ length: DRAWN }, () => this.#cells.get(random.pick(this.#names)) as Cell);
    return drawn.reduce((rarest, cell) => (cell.runs < rarest.runs ? cell : rarest)).plan;
  }
}

/** Most of `plan`, with other chances, and some of what `fresh` has drawn. */
function vary(plan: Plan, fresh: Plan, random: Random): Plan {
  const kept = plan.faults.filter(() => random.chance(0.9));
  const added = random.chance(0.5) && fresh.faults.length > 0 ? [random.pick(fresh.faults)] : [];
  const faults = [...new Set([...kept, ...added])];
  const cluster = random.chance(0.2) ? fresh : plan;
  const load = random.chance(0.2) ? fresh : plan;
  const { nodes, network, disk } = cluster;
  const { concurrency, rate, timeout, faultInterval } = load;
  return {
    ...fresh,
    ...{ nodes, network, disk, concurrency, rate, timeout, faultInterval },
    [fresh.system]: settingsOf(cluster, fresh.system),
    faults: faults.length > 0 ? faults : fresh.faults,
  };
}

/** What happened inside the cluster, each with every fault that was active. */
export function cellsOf({ trace, result }: Run): readonly string[] {
  const cells = new Set(Object.keys(result.reached));
  const active = new Set<string>();
  for (const { kind, detail } of trace) {
    if (kind === "fault-start") active.add(String(detail.fault));
    else if (kind === "fault-heal") active.delete(String(detail.fault));
    else for (const fault of active) cells.add(`${kind} during ${fault}`);
  }
  return [...cells];
}

/**
 * Decides which strategy makes a hunt's next run. A store in the simulator has two strategies: `exploring` runs its scripts
 * while they are within their share, and `random` draws dense runs for the rest. Services also get runs that outlast their
 * timers and failovers, and a store on a real backend gets those of `aiming`.
 */
import type { Hunter } from "./hunter.ts";
import { Aiming } from "./strategies/aiming.ts";
import { clocks, watches } from "./strategies/clocks.ts";
import { commits } from "./strategies/commits.ts";
import { failovers } from "./strategies/failovers.ts";
import { random } from "./strategies/random.ts";
import { failures } from "./strategies/recalled.ts";
import type { Finished, Proposal, Strategy, Turn } from "./strategies/strategy.ts";
import { zones } from "./strategies/zones.ts";

interface Share {
  readonly make: (hunter: Hunter) => Strategy;
  /** The turns of each `CYCLE` in which it is asked; all by default. */
  readonly turns?: readonly number[];
  /** The share of the hunt's work that it may take. For `exploring`, that is the share of the opening. */
  readonly work?: number;
}

const CYCLE = 6;

/** The strategies in the order in which they are asked. The last one always has a trial. */
const SHARES: { readonly [name: string]: Share } = {
  exploring: { make: (hunter) => hunter.exploring, work: 1 / 3 },
  failures: { make: failures },
  aiming: { make: (hunter) => new Aiming(hunter) },
  watches: { make: watches },
  clocks: { make: clocks, turns: [0], work: 1 / 5 },
  failovers: { make: failovers, turns: [2, 4], work: 1 / 5 },
  zones: { make: zones, turns: [3, 5], work: 1 / 5 },
  commits: { make: commits, turns: [3, 5] },
  random: { make: random },
};

export class Scheduler {
  readonly strategies = new Map<string, Strategy>();

  constructor(hunter: Hunter) {
    for (const [name, { make }] of Object.entries(SHARES)) this.strategies.set(name, make(hunter));
  }

  next(turn: Turn): Proposal {
    for (const [name, { turns, work = 1 }] of Object.entries(SHARES)) {
      const strategy = this.strategies.get(name);
      if (turns?.includes(turn.number % CYCLE) === false || strategy?.applies?.(turn) === false) continue;
      const trial = strategy?.propose(turn, work);
      if (trial !== undefined) return trial instanceof Promise ? trial : { strategy: name, ...trial };
    }
    throw new Error("no strategy has proposed a trial");
  }

  absorb(trial: Finished): void {
    for (const strategy of this.strategies.values()) strategy.absorb?.(trial);
  }
}

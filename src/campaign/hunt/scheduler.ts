/** Decides which strategy makes a hunt's next trial. */
import type { Hunter } from "./hunter.ts";
import { Aiming } from "./strategies/aiming.ts";
import { clocks, watches } from "./strategies/clocks.ts";
import { failovers } from "./strategies/failovers.ts";
import { longWaits } from "./strategies/long-waits.ts";
import { mutations, random } from "./strategies/random.ts";
import { failures } from "./strategies/recalled.ts";
import type { Finished, Proposal, Strategy, Turn } from "./strategies/strategy.ts";

interface Share {
  /** Without it, the strategy is missing until a campaign adds it. */
  readonly make?: (hunter: Hunter) => Strategy;
  /** The turns in which it is asked; all by default. */
  readonly turns?: (turn: Turn) => boolean;
  /** The share of the hunt's work that it may take. */
  readonly work?: number;
}

/** The strategies in the order in which they are asked. The last one always has a trial. */
export const SHARES: { readonly [name: string]: Share } = {
  exploring: { work: 1 / 3 },
  avoiding: { make: ({ avoider }) => avoider },
  "long-waits": { make: longWaits, work: 1 / 4 },
  failures: { make: failures },
  aiming: { make: (hunter) => new Aiming(hunter) },
  watches: { make: watches },
  clocks: { make: clocks, turns: ({ number }) => number % 6 === 0, work: 1 / 5 },
  failovers: { make: failovers, turns: ({ number }) => [2, 4].includes(number % 6), work: 1 / 5 },
  mutations: { make: mutations, turns: ({ random }) => random.chance(0.3) },
  random: { make: random },
};

export class Scheduler {
  readonly strategies = new Map<string, Strategy>();

  constructor(hunter: Hunter) {
    for (const [name, { make }] of Object.entries(SHARES)) if (make) this.strategies.set(name, make(hunter));
  }

  next(turn: Turn): NonNullable<Proposal["trial"]> {
    for (const [name, { turns, work = 1 }] of Object.entries(SHARES)) {
      const strategy = this.strategies.get(name);
      if (turns?.(turn) === false || strategy === undefined || strategy.applies?.(turn) === false) continue;
      turn = { ...turn, ...strategy.propose(turn, work) };
      if (turn.trial instanceof Promise) return turn.trial;
      if (turn.trial !== undefined) return { strategy: name, ...turn.trial };
    }
    throw new Error("no strategy has proposed a trial");
  }

  absorb(trial: Finished): void {
    for (const [name, strategy] of this.strategies) strategy.absorb?.(trial, SHARES[name]?.work ?? 1);
  }
}

/**
 * Opens a hunt with the small cases of `faultline explore`. A store's scripts then take turns with the random runs. Cases
 * run on the engine, and have entries of their own.
 */

import { mergeScopes, type Omission } from "../../../../core/scope.ts";
import { kindOf } from "../../../findings/violation.ts";
import type { CaseEntry } from "../../explore/explorer.ts";
import { RANKS } from "../../explore/scripts/cases.ts";
import { ScriptExplorer } from "../../explore/scripts/explorer.ts";
import { reachedBy, unrunByHunt } from "../../explore/scripts/scope.ts";
import { type CaseSource, caseSourceOf, type FinishedCase } from "../../explore/source.ts";
import { workOf } from "../../observation/cost.ts";
import { amount, HUNT_ENDED, MORE_TIME, omitted } from "../../scope.ts";
import type { Space } from "../../space/space.ts";
import { SCRIPTED } from "../evidence.ts";
import type { Hunter, Limits } from "../hunter.ts";
import type { Explored } from "../ledger.ts";
import { isLater, LaterCases } from "./later-cases.ts";
import type { Proposal, Strategy, Turn } from "./strategy.ts";

/**
 * A service's cases need a share of the budget that allows so many `runs`. The runs that only prepare cases count
 * towards `--trials`, but never take the place of the first `cases`.
 */
const LEAST = { runs: 10, cases: 10 };
/** At most so many trials of a program with watches come before exploring. */
const OPENING = 5;
/**
 * The rounds that a verdict needs go before further scripts once this share of the budget is spent, so a hunt with enough
 * time keeps its order. A store whose random runs stay undecided gets only so many of them in that way.
 */
const VERDICT = { after: 1 / 2, mostTrials: 2 * SCRIPTED.rounds };

/**
 * The work of a store's scripts for each unit of work of its random runs. Most scripts aim at elections and logs.
 * The bugs of an API as wide as etcd's lie mostly in single features, which the random runs of its workloads reach sooner.
 */
const SCRIPTS = { ofConsensusGroup: 5, ofOtherStore: 1 / 2, ofWideApi: 1 / 4 };
const WORKLOADS_OF_WIDE_API = 16;

function scriptsPerTrial({ workloads }: Space, { order }: ScriptExplorer): number {
  const usual = order.isConsensusGroup ? SCRIPTS.ofConsensusGroup : SCRIPTS.ofOtherStore;
  return workloads.length >= WORKLOADS_OF_WIDE_API ? SCRIPTS.ofWideApi : usual;
}

/** Undefined if there are none, or if they would go beyond what the settings allow. */
export function casesOfHunt(space: Space, seed: number): CaseSource | undefined {
  return isNarrowed(space) || space.faults.length === 0 ? undefined : caseSourceOf(space, seed, true);
}

/** The scripts of a store keep a `target` by themselves, but the cases of a service do not. */
export function settingsAgainstCases({ fixed, system }: Space): string[] {
  return [
    ...(fixed.target !== undefined && system.services !== undefined ? ["target"] : []),
    ...(fixed.concurrency === 1 ? ["concurrency"] : []),
  ];
}

export function isNarrowed(space: Space): boolean {
  return settingsAgainstCases(space).length > 0;
}

/** The scripts that the search draws, as a scope calls them. */
export const DRAWN_SCRIPTS = "random sequences of targeted faults";

/** What the hunt of a simulated store says if it has drawn no script. */
export function withoutScripts(space: Space): Omission[] {
  const { system, deterministic } = space;
  if (!deterministic || system.services || isNarrowed(space)) return [];
  if (casesOfHunt(space, 0) !== undefined) return omitted([DRAWN_SCRIPTS], HUNT_ENDED, MORE_TIME);
  return system.quorum === "majority"
    ? omitted(
        [DRAWN_SCRIPTS],
        "the hunt's workload or settings rule them out",
        "Run `npx faultline explore` as well.",
      )
    : [];
}

export class Exploring implements Strategy {
  readonly #hunter: Hunter;
  readonly #explorer: CaseSource | undefined;
  readonly #later: LaterCases | undefined;
  readonly #budget: number;
  /** A hunt gets as many cases as trials. */
  readonly #most: number;
  /** The second of the hunt at which the opening began. */
  #began = 0;
  #cost = 0;

  /** A store's scripts depend on the seed, so each shard has its own. The cases of a service go to the first shard. */
  constructor(hunter: Hunter, limits: Limits | undefined) {
    const { space, seed } = hunter;
    const isFirst = limits?.shard.index === 1;
    this.#hunter = hunter;
    this.#explorer = isFirst || (limits && !space.system.services) ? casesOfHunt(space, seed) : undefined;
    this.#later = isFirst && !isNarrowed(space) ? new LaterCases(hunter, this.#explorer) : undefined;
    this.#budget = limits?.budget ?? Infinity;
    this.#most = limits?.trials ?? Infinity;
  }

  /** How many cases have passed, as long as the hunt has had no trial. */
  get opening(): number | undefined {
    if (this.#hunter.ledger.total > 0) return undefined;
    return this.#explorer?.finished.filter(({ job }) => job.event).length || undefined;
  }

  /** The nodes that the scripts have shown a store to need. Its trials do not expect service without them. */
  get essentialNodes(): readonly string[] {
    return this.#explorer?.essentialNodes ?? [];
  }

  /** The first trials of a program with watches come before its cases, but never the hunt's last trial. */
  applies(turn: Turn): boolean {
    const { ledger, scheduler } = this.#hunter;
    if (!this.#explorer?.seesWatches || turn.number >= this.#most) return true;
    const hasWatchesDue = turn.number <= OPENING && scheduler.strategies.get("watches")?.applies?.(turn);
    if (ledger.total > 0 && !hasWatchesDue) return true;
    this.#began = turn.engine?.spent().seconds ?? 0;
    return false;
  }

  propose({ engine, number }: Turn, work: number): Proposal | undefined {
    if (engine === undefined || this.#isRoundDue(number, engine.spent().seconds)) return undefined;
    const { ledger, space, cost } = this.#hunter;
    const [explorer, later, most, seconds] = [this.#explorer, this.#later, this.#most, work * this.#budget];
    const known = (): string[] => ledger.sightings.all.map(({ violation }) => kindOf(violation));
    const trial = (later?.source?.finished.length ?? 0) < most ? later?.next(engine, known, work) : undefined;
    if (trial !== undefined || explorer === undefined) return trial;
    const { finished, quickest } = explorer;
    const scripts = explorer instanceof ScriptExplorer ? explorer : undefined;
    const cases = (): readonly FinishedCase[] =>
      scripts?.finished.filter(({ job }) => job.rank > RANKS.first) ??
      finished.filter(({ job }) => job.event);
    if (finished.length >= most && cases().length >= Math.min(most, LEAST.cases)) return undefined;
    // The first run also fills caches, so it does not show what a case costs.
    const isAffordable = finished.length <= 1 || quickest * LEAST.runs <= seconds;
    const isOpening =
      (scripts?.order.hasHeadStart ?? isAffordable) && engine.spent().seconds < this.#began + seconds;
    const isBehind = scripts !== undefined && this.#cost <= scriptsPerTrial(space, scripts) * cost;
    return isOpening || isBehind ? explorer.next(engine, known()) : undefined;
  }

  /** Whether the time is getting short, and only the rounds that no script can replace are missing for a verdict. */
  #isRoundDue(number: number, seconds: number): boolean {
    const { rounds, scripts, total } = this.#hunter.ledger;
    const running = number - 1 - total;
    const isMissing = rounds + running < SCRIPTED.rounds && number <= VERDICT.mostTrials;
    return isMissing && scripts >= SCRIPTED.scripts && seconds >= VERDICT.after * this.#budget;
  }

  absorbCase(entry: CaseEntry): FinishedCase | undefined {
    if (isLater(entry)) return this.#later?.absorb(entry);
    const finished = this.#explorer?.absorb(entry);
    const result = finished?.result;
    // Scripts that cannot be run must not keep the turn forever.
    if (result)
      this.#cost += workOf(result.validity === "broken" ? { events: 0, operations: 0 } : result.counts);
    return finished;
  }

  /** What the cases have covered so far. Undefined if none has run. */
  explored(): Explored | undefined {
    const sources = [this.#explorer, this.#later?.source].flatMap((each) =>
      each?.finished.length ? each : [],
    );
    const open = sources.reduce(
      (sum, each) => sum + (each instanceof ScriptExplorer ? 0 : each.open.size),
      0,
    );
    const left = amount(open, "small test case").map((cases) => `at least ${cases}`);
    const notTried = [
      ...omitted(left, HUNT_ENDED, MORE_TIME),
      ...sources.flatMap((each) => (each instanceof ScriptExplorer ? unrunByHunt(each) : [])),
    ];
    const scope = mergeScopes([...sources.map((each) => each.scopeOfCases()), { notTried }]);
    const reached = sources.flatMap((each) => (each instanceof ScriptExplorer ? reachedBy(each) : []));
    return sources[0] && { coverage: sources[0].coverage(), scope, reached };
  }
}

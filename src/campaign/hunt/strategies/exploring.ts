/**
 * Opens a hunt with the small cases of `faultline explore`. A store's scripts then take turns with the random runs. Cases
 * run on the engine, and have entries of their own.
 */

import { hitsOf } from "../../../../core/result.ts";
import { mergeScopes, type Omission } from "../../../../core/scope.ts";
import { kindOf } from "../../../findings/violation.ts";
import type { Engine } from "../../engine.ts";
import { CaseEntry } from "../../explore/explorer.ts";
import { ScriptExplorer } from "../../explore/scripts/explorer.ts";
import { unrunByHunt } from "../../explore/scripts/scope.ts";
import { type CaseSource, caseSourceOf } from "../../explore/source.ts";
import { workOf } from "../../observation/cost.ts";
import type { Observation } from "../../observation/observation.ts";
import { unreachedInBoth } from "../../observation/unreached.ts";
import { amount, MORE_TIME, omitted } from "../../scope.ts";
import type { Space } from "../../space/space.ts";
import type { Hunter } from "../hunter.ts";
import { isLater, LaterCases } from "./later-cases.ts";
import type { Strategy } from "./strategy.ts";

export { CaseEntry };

/** Exploring a service would not get far in a share of the budget that allows fewer runs, nor any exploring in fewer trials. */
const LEAST = { runs: 10, trials: 100 };
/** At most so many trials of a program with watches come before exploring. */
const OPENING = 4;

/**
 * The work of a store's scripts for each unit of work of its random runs. Most scripts aim at elections and logs.
 * The bugs of an API as wide as etcd's lie mostly in single features, which the random runs of its workloads reach sooner.
 */
const SCRIPTS = { ofConsensusGroup: 5, ofOtherStore: 1 / 2, ofWideApi: 1 / 4 };
const WORKLOADS_OF_WIDE_API = 16;

export function scriptsPerTrial({ workloads }: Space, scripts: CaseSource): number {
  const isConsensusGroup = scripts instanceof ScriptExplorer && scripts.order.isConsensusGroup;
  const usual = isConsensusGroup ? SCRIPTS.ofConsensusGroup : SCRIPTS.ofOtherStore;
  return workloads.length >= WORKLOADS_OF_WIDE_API ? SCRIPTS.ofWideApi : usual;
}

/** Undefined if there are none, or if they would go beyond what the settings allow. */
export function casesOfHunt(space: Space, seed: number): CaseSource | undefined {
  return isNarrowed(space) || space.faults.length === 0 ? undefined : caseSourceOf(space, seed, true);
}

/** The scripts of a store keep a `target` by themselves, but the cases of a service do not. */
function isNarrowed({ fixed, system }: Space): boolean {
  return (fixed.target !== undefined && system.services !== undefined) || fixed.concurrency === 1;
}

/** The scripts that the search draws, as a scope calls them. */
export const DRAWN_SCRIPTS = "random sequences of targeted faults";

/** What the hunt of a simulated store says if it has drawn no script. `remedy` says how the hunt would get to them. */
export function withoutScripts(space: Space, remedy: string): Omission[] {
  const { system, deterministic } = space;
  if (!deterministic || system.services) return [];
  if (casesOfHunt(space, 0) !== undefined)
    return omitted([DRAWN_SCRIPTS], "the hunt ended before it got to them", remedy);
  return system.quorum === "majority"
    ? omitted(
        [DRAWN_SCRIPTS],
        "the hunt's workload or settings rule them out",
        "Run `npx faultline explore` as well.",
      )
    : [];
}

export class Exploring {
  readonly #hunter: Hunter;
  readonly #explorer: CaseSource | undefined;
  readonly #later: LaterCases | undefined;
  #cost = 0;

  /** Cases cannot be dealt out to shards. */
  constructor(hunter: Hunter, shards: number) {
    const { space, seed } = hunter;
    this.#hunter = hunter;
    this.#explorer = shards === 1 ? casesOfHunt(space, seed) : undefined;
    this.#later = shards === 1 && !isNarrowed(space) ? new LaterCases(hunter, this.#explorer) : undefined;
  }

  /** The cases that do not count as trials. */
  get passed(): number {
    return (
      this.#explorer?.finished.filter(({ job, result }) => job.event && result.validity !== "invalid")
        .length ?? 0
    );
  }

  /** A hunt of `most` trials gets as many cases. */
  strategy(engine: Engine<CaseEntry>, budget = Infinity, most = Infinity): Strategy {
    const [explorer, { ledger, scheduler }] = [this.#explorer, this.#hunter];
    const later = this.#later;
    const known = (): string[] => ledger.sightings.all.map(({ violation }) => kindOf(violation));
    let began = 0;
    const scripts = explorer instanceof ScriptExplorer ? explorer : undefined;
    const isBehind = (): boolean =>
      scripts !== undefined && this.#cost <= scriptsPerTrial(this.#hunter.space, scripts) * this.#hunter.cost;
    return {
      applies(turn) {
        const hasWatchesDue = turn.number <= OPENING && scheduler.strategies.get("watches")?.applies?.(turn);
        if (!explorer?.seesWatches || (ledger.total > 0 && !hasWatchesDue)) return most >= LEAST.trials;
        began = engine.spent().seconds;
        return false;
      },
      propose(_, work) {
        const trial =
          (later?.source?.finished.length ?? 0) < most ? later?.next(engine, known, work) : undefined;
        if (trial !== undefined) return { trial };
        const done = explorer?.finished.length ?? most;
        if (explorer === undefined || done >= most) return undefined;
        // The first run also fills caches, so it does not show what a case costs.
        const isAffordable = done <= 1 || explorer.quickest * LEAST.runs <= work * budget;
        const isOpening =
          (scripts?.order.hasHeadStart ?? isAffordable) && engine.spent().seconds < began + work * budget;
        if (!isOpening && !isBehind()) return undefined;
        return { trial: explorer.next(engine, known()) };
      },
    };
  }

  /** Only a case that fails counts as a trial, since the others are too small to say what a trial says. */
  absorb(entry: CaseEntry): void {
    const { job, plan, result } = (isLater(entry) ? this.#later : this.#explorer)?.absorb(entry) ?? {};
    // Scripts that cannot be run must not keep the turn forever.
    if (result && !isLater(entry))
      this.#cost += workOf(result.validity === "broken" ? { events: 0, operations: 0 } : result.counts);
    if (result && result.validity !== "broken") this.#cover(result);
    this.#hunter.essentialNodes = this.#explorer?.essentialNodes ?? [];
    if (!job || !plan || result?.validity !== "invalid") return;
    const { ledger } = this.#hunter;
    ledger.trials.invalid++;
    ledger.sightings.add(ledger.total, job.subject.workload, plan, result);
  }

  #cover({ validity, faults, points, unreached = {} }: Observation): void {
    const { ledger } = this.#hunter;
    this.#hunter.unreached = unreachedInBoth(this.#hunter.unreached, unreached);
    if (validity === "unknown") return;
    for (const each of faults) if (hitsOf(each) > 0) ledger.exploredFaults.add(each.fault);
    for (const point of points) ledger.points.add(point);
  }

  /** Tells the ledger what the cases have covered. */
  conclude(): void {
    const { ledger } = this.#hunter;
    const sources = [this.#explorer, this.#later?.source].flatMap((each) =>
      each?.finished.length ? each : [],
    );
    if (sources.length === 0) return;
    const open = sources.reduce(
      (sum, each) => sum + (each instanceof ScriptExplorer ? 0 : each.open.size),
      0,
    );
    const left = amount(open, "small test case").map((cases) => `at least ${cases}`);
    const notTried = [
      ...omitted(left, "the hunt ended before it got to them", MORE_TIME),
      ...sources.flatMap((each) => (each instanceof ScriptExplorer ? unrunByHunt(each) : [])),
    ];
    ledger.explored = sources[0]?.coverage();
    ledger.exploredScope = mergeScopes([...sources.map((each) => each.scopeOfCases()), { notTried }]);
  }
}

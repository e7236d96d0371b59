/** The trials of a replicated store on a real backend: scripts, and random outages that last long enough for a failover. */
import { unlessThrown } from "../../../../core/attempt.ts";
import { SLOW_FAULTS } from "../../../../core/cluster/waits.ts";
import type { Fault } from "../../../../core/fault.ts";
import { NO_LEADER } from "../../../../core/script/cast.ts";
import { isOutage } from "../../../search/dense/outages.ts";
import { isRequest } from "../../../search/dense/requests.ts";
import { applies, bootsRealClusters, type Space } from "../../space/space.ts";
import { agendaOf, type Visit } from "../aiming/agenda.ts";
import { aimedTrial, sizeOf } from "../aiming/plans.ts";
import { joinedScripts } from "../aiming/scripts.ts";
import { type FailoverEstimate, isTimingOpen } from "../dense.ts";
import { SEEDS } from "../draft.ts";
import type { Hunter } from "../hunter.ts";
import { faultKey, workloadKey } from "./avoiding.ts";
import { settingsAgainstCases } from "./exploring.ts";
import type { Finished, Proposal, Strategy, Turn } from "./strategy.ts";

/** Once every workload has had a trial, one turn in so many is left to the strategies that draw other sizes, rates and lengths. */
const TURNS_PER_RANDOM = 4;
/** If more than this share of the trials is undecided, the store or the machine may be too slow for short timeouts. */
const MOST_UNDECIDED = 1 / 4;
/** The shares of the faults that find the most bugs. Every other fault has the share 1. */
const FAULT_SHARES: { readonly [fault: string]: number } = {
  partition: 12,
  kill: 4,
  pause: 3,
  power: 2,
  transfer: 3,
  delay: 2,
  "transfer-cut": 2,
  membership: 1.5,
};

/** Whether the system is a replicated store with a real cluster for each trial. */
export function isRealStore(space: Space): boolean {
  const { system, nodes } = space;
  const isReplicated = !system.services && 2 * nodes.filter((count) => count > 1).length > nodes.length;
  return bootsRealClusters(space) && isReplicated;
}

/** Whether the user of such a store has left the timing of faults open. */
export function mayAim(space: Space): boolean {
  return isRealStore(space) && isTimingOpen(space);
}

/** A script would ignore the user's `duration`, and makes several calls at once. */
export function settingsAgainstScripts(space: Space): string[] {
  return [...(space.fixed.duration === undefined ? [] : ["duration"]), ...settingsAgainstCases(space)];
}

export class Aiming implements Strategy {
  readonly #space: Space;
  readonly #ledger: Hunter["ledger"];
  readonly #agenda: Iterator<Visit, never>;
  /** The seeds of the trials that come from earlier hunts, and not from the agenda. */
  readonly #recalled: readonly number[];
  /** The workloads of the trials that have begun, and how many of those trials had each fault. */
  readonly #visited = new Set<string>();
  readonly #uses = new Map<string, number>();
  readonly #failover: FailoverEstimate;
  #hasProposed = false;
  /** Undefined until a trial has shown whether a leader can be inferred. */
  #hasLeader: boolean | undefined;

  constructor({ space, recalled, ledger, failover }: Hunter) {
    const { system } = space;
    this.#space = space;
    this.#ledger = ledger;
    this.#failover = failover;
    this.#recalled = recalled.map(({ seed }) => seed);
    if (system.leads ?? system.logs?.events?.["become-leader"]) this.#hasLeader = true;
    const allowsScripts = settingsAgainstScripts(space).length === 0;
    this.#agenda = agendaOf(
      space,
      ({ name }) =>
        allowsScripts && !!unlessThrown(() => joinedScripts(space, name, sizeOf(space), true).length),
    );
  }

  applies({ number }: Turn): boolean {
    const hasVisitedAll = this.#visited.size === this.#space.workloads.length;
    return (
      mayAim(this.#space) && !(hasVisitedAll && number > TURNS_PER_RANDOM && number % TURNS_PER_RANDOM === 0)
    );
  }

  propose(turn: Turn): Proposal | undefined {
    const { random, weight } = turn;
    let visit = this.#nextVisit();
    while (!random.chance(weight?.(workloadKey(visit.workload.name)) ?? 1)) visit = this.#nextVisit();
    const { workload, ...step } = visit;
    const failoverRatio = this.#failover.ratio;
    const isPatient = this.#ledger.trials.unknown > MOST_UNDECIDED * this.#ledger.total;
    const draft = {
      seed: random.below(SEEDS),
      workload: workload.name,
      faults: this.#faultsOf(visit, turn),
      choices: {},
      aim: { ...step, failoverRatio, isPatient, hasLeader: this.#hasLeader === true },
    };
    this.#hasProposed = true;
    return aimedTrial(this.#space, draft, turn);
  }

  absorb({ task: { draft }, seen }: Finished): void {
    if (draft.aim === undefined) return;
    // A resumed hunt goes on where its journal ends.
    if (!this.#hasProposed && !this.#recalled.includes(draft.seed)) this.#nextVisit();
    if (seen === undefined) return;
    if (seen.hasInferredLeader) this.#hasLeader ??= true;
    // A trial that waits in vain for a leader has no verdict.
    const isLeaderSure = this.#space.system.leads !== undefined && this.#failover.isMeasured;
    if (seen.summary.includes(NO_LEADER) && !isLeaderSure) this.#hasLeader = false;
  }

  #nextVisit(): Visit {
    const visit = this.#agenda.next().value;
    this.#visited.add(visit.workload.name);
    return visit;
  }

  /** Few kinds of fault at a time reach further than all at once. The kinds that have had the least of their share go next. */
  #faultsOf({ kind, workload, turn }: Visit, { random, weight }: Turn): string[] {
    const space = this.#space;
    const apt = space.faults.filter(
      (fault) =>
        applies(space, fault, workload.name) &&
        fault.leastNodes <= sizeOf(space) &&
        !SLOW_FAULTS.includes(fault.name),
    );
    const dueAt = ({ name }: Fault): number =>
      ((this.#uses.get(name) ?? 0) + 1) / (FAULT_SHARES[name] ?? 1) / (weight?.(faultKey(name)) ?? 1);
    const next = (count: number, isWanted: (fault: Fault) => boolean): string[] => {
      const due = random.shuffle(apt.filter(isWanted)).sort((a, b) => dueAt(a) - dueAt(b));
      const names = due.slice(0, count).map(({ name }) => name);
      for (const name of names) this.#uses.set(name, (this.#uses.get(name) ?? 0) + 1);
      return names;
    };
    if (kind !== "dense" && kind !== "brief") return [];
    const outages = next(kind === "dense" ? 2 : 1, isOutage);
    if (kind === "brief" && outages.length > 0) return outages;
    // A skewed clock costs no service, but some options of a system hold only without it.
    const clock = turn % 2 === 0 || outages.length === 0 ? next(1, ({ name }) => name === "clock") : [];
    // Most other faults keep the store from serving, so they wait until each main workload has had a trial without them.
    const isOther = (fault: Fault): boolean =>
      !isOutage(fault) && fault.name !== "clock" && (turn > 0 || space.namedFaults || isRequest(fault));
    const others = next(1, isOther);
    const causes = apt.flatMap(({ name, provokedBy = [] }) => (others.includes(name) ? provokedBy : []));
    return [...new Set([...outages, ...clock, ...others, ...causes])];
  }
}

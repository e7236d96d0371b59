/** The trials of a replicated store on a real backend: scripts, and random outages that last long enough for a failover. */
import { unlessThrown } from "../../../../core/attempt.ts";
import { SLOW_FAULTS } from "../../../../core/cluster/waits.ts";
import type { Fault } from "../../../../core/fault.ts";
import { NO_LEADER } from "../../../../core/script/cast.ts";
import { median } from "../../../../core/statistics.ts";
import { isOutage } from "../../../search/dense/outages.ts";
import { agendaOf, type Visit } from "../aiming/agenda.ts";
import { aimedTrial, declaredFailover, sizeOf } from "../aiming/plans.ts";
import { joinedScripts } from "../aiming/scripts.ts";
import { SEEDS } from "../draft.ts";
import type { Hunter } from "../hunter.ts";
import { applies, bootsRealClusters, type Space } from "../space.ts";
import { faultKey, workloadKey } from "./avoiding.ts";
import type { Finished, Proposal, Strategy, Turn } from "./strategy.ts";

/** Once every workload has had a trial, one turn in so many is left to the strategies that draw other sizes, rates and lengths. */
const TURNS_PER_RANDOM = 4;
/** Until a failover has been measured, it is taken for this share of the declared time, which is an upper bound. */
const USUAL_RATIO = 0.75;
/** The estimate doubles after each dense trial that had no election, but a store may never fail over. */
const MOST_DOUBLINGS = 2;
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

/** Whether the system is a replicated store with a real cluster for each trial, whose user has not set the timing of faults. */
export function mayAim(space: Space): boolean {
  const { system, nodes, fixed } = space;
  const isReplicated = !system.services && 2 * nodes.filter((count) => count > 1).length > nodes.length;
  const isTimed = (fixed.faultInterval ?? fixed.roundsPerBoot ?? fixed.faultSchedule) !== undefined;
  return bootsRealClusters(space) && isReplicated && !isTimed;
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
  /** For each trial that measured a failover, that time over the declared time. */
  readonly #ratios: number[] = [];
  #doublings = 0;
  #hasProposed = false;
  /** Undefined until a trial has shown whether a leader can be inferred. */
  #hasLeader: boolean | undefined;

  constructor({ space, recalled, ledger }: Hunter) {
    const { system, fixed, workloads } = space;
    this.#space = space;
    this.#ledger = ledger;
    this.#recalled = recalled.map(({ seed }) => seed);
    if (system.leads ?? system.logs?.events?.["become-leader"]) this.#hasLeader = true;
    // A script would ignore the user's `duration`, and makes several calls at once.
    const allowsScripts = fixed.duration === undefined && fixed.concurrency !== 1;
    this.#agenda = agendaOf(
      workloads,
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

  propose(turn: Turn): Proposal {
    const { random, weight } = turn;
    let visit = this.#nextVisit();
    while (!random.chance(weight?.(workloadKey(visit.workload.name)) ?? 1)) visit = this.#nextVisit();
    const { workload, ...step } = visit;
    const failoverRatio =
      this.#ratios.length > 0 ? median(this.#ratios) : USUAL_RATIO * (1 << this.#doublings);
    const isPatient = this.#ledger.trials.unknown > MOST_UNDECIDED * this.#ledger.total;
    const draft = {
      seed: random.below(SEEDS),
      workload: workload.name,
      faults: this.#faultsOf(visit, turn),
      choices: {},
      aim: { ...step, failoverRatio, isPatient, hasLeader: this.#hasLeader === true },
    };
    this.#hasProposed = true;
    return { trial: aimedTrial(this.#space, draft, turn) };
  }

  absorb({ task: { draft, plan }, seen }: Finished): void {
    if (draft.aim === undefined) return;
    // A resumed hunt goes on where its journal ends.
    if (!this.#hasProposed && !this.#recalled.includes(draft.seed)) this.#nextVisit();
    if (seen === undefined) return;
    if (seen.hasInferredLeader) this.#hasLeader ??= true;
    // A trial that waits in vain for a leader has no verdict.
    const isLeaderSure = this.#space.system.leads !== undefined && this.#ratios.length > 0;
    if (seen.summary.includes(NO_LEADER) && !isLeaderSure) this.#hasLeader = false;
    if (seen.failoverSeconds) this.#ratios.push(seen.failoverSeconds / declaredFailover(this.#space, plan));
    if (draft.aim.hasLeader && plan.faultSchedule !== undefined && seen.elections === 0)
      this.#doublings = Math.min(MOST_DOUBLINGS, this.#doublings + 1);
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
    if (kind === "calm" || kind === "scripts") return [];
    const outages = next(kind === "dense" ? 2 : 1, isOutage);
    if (kind === "brief" && outages.length > 0) return outages;
    // A skewed clock costs no service, but some options of a system hold only without it.
    const clock = turn % 2 === 0 || outages.length === 0 ? next(1, ({ name }) => name === "clock") : [];
    // Most other faults keep the store from serving, so they wait until each main workload has had a trial without them.
    const isOther = (fault: Fault): boolean =>
      !isOutage(fault) &&
      fault.name !== "clock" &&
      (turn > 0 || space.namedFaults || fault.name === "transfer" || fault.needs.includes("requests"));
    const others = next(1, isOther);
    const causes = apt.flatMap(({ name, provokedBy = [] }) => (others.includes(name) ? provokedBy : []));
    return [...new Set([...outages, ...clock, ...others, ...causes])];
  }
}

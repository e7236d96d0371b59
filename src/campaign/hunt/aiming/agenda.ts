/**
 * The order of a store's trials where time is real, and a hunt of minutes has only a few dozen trials.
 *
 * A fast load on one key comes first, since it shows races within seconds. Then the main workloads get the scripts and the
 * long dense trials. Between those, a tour visits every other workload briefly, since many bugs need no fault or one fault.
 */

import type { Space, WorkloadChoice } from "../../space/space.ts";
import type { Aim } from "../draft.ts";

export interface Visit extends Pick<Aim, "kind" | "turn"> {
  readonly workload: WorkloadChoice;
}

const MAIN_WORKLOADS = ["register", "watch", "lease"];
/** Trials without faults have a single node if they can, so it takes this workload to see that replicas diverge. */
const FIRST_OF_TOUR = "replica";
/** A store with no more workloads than this has time for all of them, and needs no tour. */
const FEW_WORKLOADS = 4;
/** A visit of the tour takes less than half as long as a main trial. */
const VISITS_PER_MAIN_TRIAL = 2.5;
/** What a workload gets on its successive visits of the tour. */
const KINDS_OF_TOUR = {
  light: ["brief", "calm", "calm", "dense"],
  heavy: ["calm", "brief", "calm", "dense"],
} as const;
/** A workload of this weight has more kinds of request than can succeed between two outages. */
const HEAVY = 3;

/** Yields the visits without end. Faults that the user has named get a trial before the load on one key. */
export function* agendaOf(
  { workloads, namedFaults }: Pick<Space, "workloads" | "namedFaults">,
  hasScripts: (workload: WorkloadChoice) => boolean,
): Generator<Visit, never> {
  const usual = MAIN_WORKLOADS.flatMap((name) => workloads.filter((each) => each.name === name));
  const all = [...new Set([...usual, ...workloads.toSorted((a, b) => b.weight - a.weight)])];
  const main = all.length <= FEW_WORKLOADS ? all : all.slice(0, MAIN_WORKLOADS.length);
  const tour = tourOf(all.slice(main.length));
  const scripted = main.filter(hasScripts);
  let due = 0;
  for (let turn = 0; ; turn++) {
    const first = scripted[turn % scripted.length];
    // The workload that has just had scripts gets its dense trial last.
    const dense = main.toSorted((a, b) => Number(a === first) - Number(b === first));
    const round: Visit[] = [
      ...(first ? [{ workload: first, kind: "scripts", turn } as const] : []),
      ...dense.map((workload) => ({ workload, kind: "dense", turn }) as const),
    ];
    if (turn === 0 && main[0])
      round.splice(Number(namedFaults), 0, { workload: main[0], kind: "busy", turn });
    for (const visit of round) {
      yield visit;
      if (main.length < all.length && visit.kind !== "busy") due += VISITS_PER_MAIN_TRIAL;
      if (turn > 0 || visit === round.at(-1)) for (; due >= 1; due--) yield tour.next().value;
    }
  }
}

/** Stride scheduling by the square roots of the weights, so that the lightest workloads do not wait long for their first visit. */
function* tourOf(workloads: readonly WorkloadChoice[]): Generator<Visit, never> {
  const stops = workloads.map((workload) => ({ workload, turn: 0 }));
  const dueAt = ({ workload, turn }: Omit<Visit, "kind">): number =>
    turn === 0 && workload.name === FIRST_OF_TOUR ? 0 : (turn + 1) / Math.sqrt(workload.weight);
  for (;;) {
    const next = stops.reduce((best, each) => (dueAt(each) <= dueAt(best) ? each : best));
    const kinds = KINDS_OF_TOUR[next.workload.weight >= HEAVY ? "heavy" : "light"];
    yield { ...next, kind: kinds[next.turn % kinds.length] as Aim["kind"] };
    next.turn++;
  }
}

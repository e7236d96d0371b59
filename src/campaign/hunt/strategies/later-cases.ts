/** The cases of `faultline explore` that a hunt's opening leaves out. A long hunt runs them between its trials. */
import type { Engine } from "../../engine.ts";
import type { CaseEntry } from "../../explore/explorer.ts";
import { type CaseSource, caseSourceOf, type FinishedCase } from "../../explore/source.ts";
import type { Hunter } from "../hunter.ts";

/** Until a hunt has had so many trials, a further one is likelier to find a bug than these cases. */
export const TRIALS_BEFORE_LATER_CASES = 200;

export class LaterCases {
  /** Undefined until they are due, and if the opening leaves out nothing. */
  source: CaseSource | undefined;
  readonly #hunter: Hunter;
  readonly #opening: CaseSource | undefined;
  #isListed = false;
  #cost = 0;

  constructor(hunter: Hunter, opening: CaseSource | undefined) {
    this.#hunter = hunter;
    this.#opening = opening;
  }

  /** Runs a case, unless they have had their `share` of the trials' work. */
  next(engine: Engine<CaseEntry>, known: () => readonly string[], share: number): Promise<void> | undefined {
    const { ledger, cost } = this.#hunter;
    if (ledger.total < TRIALS_BEFORE_LATER_CASES || this.#cost > share * cost) return undefined;
    return this.#listed()?.next({ ...engine, record: (entry) => engine.record(mirrored(entry)) }, known());
  }

  absorb(entry: CaseEntry): FinishedCase | undefined {
    const finished = this.#listed()?.absorb(mirrored(entry));
    if (finished && finished.result.validity !== "broken") this.#cost += this.#hunter.costOf(finished.result);
    return finished;
  }

  #listed(): CaseSource | undefined {
    if (this.#isListed) return this.source;
    const { space, seed } = this.#hunter;
    const all = caseSourceOf(space, seed)?.workloads ?? [];
    const done = this.#opening?.wholeWorkloads ?? this.#opening?.workloads ?? [];
    const workloads = space.workloads.filter(({ name }) => all.includes(name) && !done.includes(name));
    this.#isListed = true;
    this.source = caseSourceOf({ ...space, workloads }, seed);
    return this.source;
  }
}

/** The journal tells these cases from those of the opening by their negative numbers. */
export function isLater(entry: CaseEntry): boolean {
  return ("begun" in entry ? entry.begun : entry.case) < 0;
}

function mirrored(entry: CaseEntry): CaseEntry {
  return "begun" in entry ? { ...entry, begun: -1 - entry.begun } : { ...entry, case: -1 - entry.case };
}

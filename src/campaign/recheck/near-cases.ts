/** The cases of `explore`, those near a bug first: for a service the cases of the bug's operations, and for a store the listed scripts. */

import { Case } from "../../../core/plan/case.ts";
import type { Plan } from "../../../core/plan.ts";
import type { Engine } from "../engine.ts";
import { type CaseEntry, Explorer, type Job } from "../explore/explorer.ts";
import { type CaseSource, caseSourceOf, type FinishedCase } from "../explore/source.ts";
import { isNarrowed } from "../hunt/strategies/exploring.ts";
import type { Space } from "../space/space.ts";

interface Listener {
  onBegin(): void;
  onEnd(finished: FinishedCase): void;
}

export class NearCases {
  readonly #source: CaseSource | undefined;
  readonly #operations: readonly string[] | undefined;
  readonly #isOnlyNear: boolean;
  /** The cases of other operations, which wait for the near cases. */
  readonly #postponed = new Map<number, Job>();
  /** Set once the near cases have run. */
  #conclusion: { readonly doubt: string | undefined } | undefined;

  constructor({ exploredCase }: Plan, space: Space, seed: number, isOnlyNear: boolean) {
    this.#source = isNarrowed(space) && !isOnlyNear ? undefined : caseSourceOf(space, seed);
    this.#operations = exploredCase && Case.parse(exploredCase).during.map(({ f }) => f);
    this.#isOnlyNear = isOnlyNear;
  }

  /** Why the near cases do not rule the bug out, if so. */
  get doubt(): string | undefined {
    if (this.#source === undefined) return "the system has no listed cases";
    return this.#conclusion ? this.#conclusion.doubt : this.#source.doubt();
  }

  get essentialNodes(): readonly string[] {
    return this.#source?.essentialNodes ?? [];
  }

  /** Runs the next case, or waits for a running case that the next depends on. */
  next(engine: Engine<never>, known: readonly string[], listener: Listener): Promise<void> | undefined {
    const source = this.#source;
    if (source === undefined) return undefined;
    const record = (entry: CaseEntry): void => {
      if ("begun" in entry) listener.onBegin();
      const finished = source.absorb(entry);
      if (finished !== undefined) listener.onEnd(finished);
    };
    const open = source instanceof Explorer ? source.open : new Map<number, Job>();
    if (this.#conclusion === undefined) {
      for (const [number, job] of open)
        if (job.event !== undefined && this.#operations?.includes(job.f) === false && open.delete(number))
          this.#postponed.set(number, job);
      const isDone = source.finished.length > 0 && source.doubt() === undefined;
      const running = isDone ? undefined : source.next({ ...engine, record }, known);
      if (running !== undefined) return running;
      this.#conclusion = { doubt: source.doubt() };
      for (const [number, job] of this.#postponed) open.set(number, job);
    }
    return this.#isOnlyNear ? undefined : source.next({ ...engine, record }, known);
  }
}

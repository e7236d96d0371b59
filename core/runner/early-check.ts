/**
 * Checks a run while it goes on, so that it can end soon after a guarantee is violated.
 *
 * What a checker finds wrong with the beginning of a history is wrong with the whole, so the beginnings are checked:
 * after a few seconds of the history's time, and then whenever it has doubled. All of these checks together cost
 * about as much as the last one, and a violation is found before the run is twice as long as it was then. When to
 * check depends on the history alone, so the same run ends at the same event every time.
 */

import { Budget, type Checker } from "../checker.ts";
import { History } from "../history/history.ts";
import type { Nanos, Op } from "../history/op.ts";
import { checkAll } from "../result/compose.ts";
import { SECOND } from "../runtime/runtime.ts";

const FIRST: Nanos = 2 * SECOND;
const GROWTH = 2;

export class EarlyCheck {
  readonly #checkers: readonly Checker[];
  readonly #budget: number;
  #next = FIRST;

  constructor(checkers: readonly Checker[], budget: number) {
    this.#checkers = checkers;
    this.#budget = budget;
  }

  /** Call it after each event, with all events so far. Returns false while no check is due. */
  findsViolation(events: readonly Op[]): boolean {
    const now = events.at(-1)?.time ?? 0;
    if (now < this.#next) return false;
    this.#next = now * GROWTH;
    return beginsInvalid(events, this.#checkers, this.#budget);
  }
}

/** Whether a history that begins with these events is invalid, whatever follows. */
export function beginsInvalid(events: readonly Op[], checkers: readonly Checker[], budget: number): boolean {
  const verdicts = checkAll(checkers, new History(events.slice()).unfinished(), new Budget(budget));
  return verdicts.some((verdict) => verdict.validity === "invalid");
}

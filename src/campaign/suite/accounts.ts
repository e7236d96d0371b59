/** The accounts of a hunt in a suite, from the suite's own journal. */
import { Accountant, type Accounts } from "../hunt/accounts.ts";
import type { Trial } from "./trial.ts";

/** Undefined for the trials of another kind of test, and for trials without accounts. */
export function accountsOf(trials: readonly Trial[]): Accounts | undefined {
  const accountant = new Accountant();
  // As in all figures of a night, a broken trial has made no run.
  const made = trials.filter(({ status }) => status !== "broken");
  for (const trial of made) {
    const { strategy, accounts, status: validity, operations, seconds: virtualSeconds } = trial;
    // The accounts of a trial with cases include the trial's own run.
    if (strategy !== undefined && trial.search === undefined && trial.runs === undefined)
      accountant.count(strategy, { ...trial, validity, counts: { operations, virtualSeconds } });
    else if (accounts === undefined) return undefined;
    if (accounts !== undefined) accountant.add(accounts);
  }
  return made.length === 0 ? undefined : accountant.accounts;
}

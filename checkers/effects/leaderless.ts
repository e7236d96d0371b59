/** An election must find a leader whenever it is left alone. Only the effects of its leaders show that it has one. */
import { causesIn } from "../../core/history/causes.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos } from "../../core/history/op.ts";
import { backoffAfter, LONGEST_BACKOFF } from "../../core/runner/patience.ts";
import type { Term } from "./one-leader.ts";

/** Two reads of the record, between which no leader had an effect for `elapsed` without a fault. */
export interface Vacancy {
  readonly first: Operation;
  readonly last: Operation;
  readonly elapsed: Nanos;
}

export function termsIn({ output }: Operation): readonly Term[] {
  return output as readonly Term[];
}

function latestEffect(read: Operation): number {
  return termsIn(read).reduce((most, { first, after, last = 0 }) => Math.max(most, first, after, last), 0);
}

function readsIn({ client }: History): Operation[] {
  return client.filter(({ type }) => type === "ok");
}

/** The first vacancy of at least `within`. A program that has never named an effect may not report its leadership at all. */
export function vacancyIn(history: History, within: Nanos): Vacancy | undefined {
  const causes = causesIn(history);
  let first: Operation | undefined;
  for (const last of readsIn(history)) {
    if (termsIn(last).every(({ after }) => after === 0)) continue;
    if (first === undefined || latestEffect(last) > latestEffect(first)) first = last;
    if (last.invokeTime - first.completeTime < within) continue;
    const calm = causes({ from: first.completeTime - LONGEST_BACKOFF, until: last.invokeTime }).reduce(
      (time, fault) => Math.max(time, fault.until + backoffAfter(fault)),
      first.completeTime,
    );
    if (last.invokeTime - calm >= within) return { first, last, elapsed: last.invokeTime - calm };
  }
  return undefined;
}

/**
 * Whether somebody has led since the last heal of all faults; undefined without such a heal. The heal may release a call
 * that was sent long before, so a leader has to name an effect that came later.
 */
export function isLedAfterHealing(history: History): boolean | undefined {
  const heal = history.nemesis.findLast(({ f, type }) => f === "heal-all" && type === "ok");
  if (heal === undefined) return undefined;
  const [first, ...later] = readsIn(history).filter(({ invokeIndex }) => invokeIndex > heal.index);
  const known = first ? latestEffect(first) : Infinity;
  return later.some((read) => termsIn(read).some(({ after }) => after > known));
}

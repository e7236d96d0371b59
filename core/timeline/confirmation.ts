/**
 * When a stall confirms a fault on an attached cluster. A node may stall for its own reasons, so the stall has to set the
 * time of the fault apart: it begins with the fault, lasts until the heal, and the rest of the run has nothing like it.
 */
import { causesIn } from "../history/causes.ts";
import { type FaultSpan, fields, isUnconfirmed, tookEffect } from "../history/fault-spans.ts";
import type { History } from "../history/history.ts";
import type { Nanos } from "../history/op.ts";
import { MILLISECOND, SECOND } from "../runtime/runtime.ts";
import { isPlain } from "./symptoms.ts";
import { timelineOf } from "./timeline.ts";
import { latestOf, nodeGapsOf } from "./tracks.ts";

/** A cluster may take so long to get over a fault that has been healed. */
export const AFTERMATH: Nanos = 5 * SECOND;
/** A stall without a fault is like the stall of a fault if it has this length, and this share of that fault's length. */
const ALIKE = { least: 250 * MILLISECOND, share: 1 / 2 };

/** By when a fault that was injected at `injected` must have shown, in order to count at `now`. */
export function onsetOf(injected: number, now: number): number {
  return injected + (now - injected) / 4;
}

/** The indexes of the injections without evidence. A heal records `stalledMs` if its only evidence is a stall. */
export function unconfirmedIn(history: History, spans: readonly FaultSpan[]): Set<number> {
  const stalledFor = ({ healed }: FaultSpan): Nanos => Number(fields(healed).stalledMs) * MILLISECOND;
  const usual = spans.some((span) => stalledFor(span) >= 0) ? longestStallWithoutFault(history) : 0;
  const isAlike = (span: FaultSpan): boolean =>
    usual >= Math.max(ALIKE.least, ALIKE.share * stalledFor(span));
  return new Set(spans.filter((span) => isUnconfirmed(span) || isAlike(span)).map(({ index }) => index));
}

/** The longest time for which a node that had served some kind of operation stopped doing so, without a fault. */
function longestStallWithoutFault(history: History): Nanos {
  const causes = causesIn(history);
  const isExplained = (from: Nanos, until: Nanos): boolean =>
    causes({ from: from - AFTERMATH, until }).some(
      (span) => tookEffect(span) && (!isUnconfirmed(span) || span.until >= from),
    );
  let longest = 0;
  for (const { servedBy, misses: all } of timelineOf(history).tracks)
    for (const { from, until, misses } of nodeGapsOf({
      servedBy,
      misses: all.filter(({ symptom }) => isPlain(symptom)),
    })) {
      const [{ sent }] = misses;
      if (from > -Infinity && !isExplained(sent, sent + ALIKE.least))
        longest = Math.max(longest, Math.min(until, latestOf(misses, "ended")) - sent);
    }
  return longest;
}

/** The longest outage of a run in words, which the terminal and the report share. */

import type { OutageSummary } from "../core/result/outage.ts";
import { seconds } from "../core/runtime/runtime.ts";
import { isPrecise, shownAtLeast } from "../core/timeline/outages.ts";
import { lasting } from "./html/format.ts";

/** "3.3 s, beginning at 5.4 s (1.5 s of it without a majority)" */
export function describeOutage(outage: OutageSummary | null): string {
  if (outage === null) return "none seen during the load";
  const { from, length, least, most, unavoidable, isOfLoneNode, rival } = outage;
  const start = seconds(from, 1);
  const when = most === undefined ? `from ${start} to the end of the load` : `beginning at ${start}`;
  const range =
    most !== undefined && isRough(outage)
      ? ` (${least > 0 ? lasting(least) : "0 s"} to ${lasting(most)})`
      : "";
  const other = rival
    ? `; the outage from ${seconds(rival.from, 1)} may have lasted ${lasting(rival.most)}`
    : "";
  return `${lengthOfOutage(outage)}${range}, ${when}${describeUnavoidable(length, unavoidable, isOfLoneNode)}${other}`;
}

/** "3.3 s", "roughly 3.3 s" or "at least 3.3 s" */
export function lengthOfOutage(outage: OutageSummary): string {
  const isLowerBound = outage.most === undefined || outage.rival !== undefined;
  if (isLowerBound && outage.length === 0) return "length unknown";
  // "At least" is a claim about the lower bound, so a rough figure never gets it.
  const isGuess =
    isRough({ ...outage, most: outage.most ?? outage.length }) ||
    (isLowerBound && shownAtLeast(outage) < outage.length);
  return `${isGuess ? "roughly " : isLowerBound ? "at least " : ""}${lasting(outage.length)}`;
}

function isRough({ length, least, most = Infinity }: OutageSummary): boolean {
  return !isPrecise({ length, least, most, isOpen: false });
}

/** Words that follow the length of an outage; empty if the faults always left a majority. */
export function describeUnavoidable(length: number, unavoidable: number, isOfLoneNode = false): string {
  if (unavoidable === 0) return "";
  return ` (${lasting(Math.min(unavoidable, length)) === lasting(length) ? "all" : lasting(unavoidable)} of it ${whyUnavoidable(isOfLoneNode)})`;
}

export function whyUnavoidable(isOfLoneNode: boolean): string {
  return isOfLoneNode ? "with a node down or cut off" : "without a majority";
}

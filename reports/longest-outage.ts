/** The longest outage of a run in words, which the terminal and the report share. */

import type { OutageSummary } from "../core/result/outage.ts";
import { isPrecise } from "../core/timeline/outages.ts";
import { lasting } from "./html/format.ts";

/** "3.3 s, beginning at 5.4 s (1.5 s of it without a majority)" */
export function describeOutage(outage: OutageSummary | null): string {
  if (outage === null) return "none seen during the load";
  const { from, length, least, most, unavoidable } = outage;
  const isRough = most !== undefined && !isPrecise({ length, least, most, isOpen: false });
  const bound = most === undefined ? "at least " : isRough ? "roughly " : "";
  const start = `${(from / 1e9).toFixed(1)} s`;
  const when = most === undefined ? `from ${start} to the end of the load` : `beginning at ${start}`;
  const range = isRough ? ` (${least > 0 ? lasting(least) : "0 s"} to ${lasting(most)})` : "";
  return `${bound}${lasting(length)}${range}, ${when}${describeUnavoidable(length, unavoidable)}`;
}

/** Words that follow the length of an outage; empty if the faults always left a majority. */
export function describeUnavoidable(length: number, unavoidable: number): string {
  if (unavoidable === 0) return "";
  return ` (${lasting(unavoidable) === lasting(length) ? "all" : lasting(unavoidable)} of it without a majority)`;
}

/** The longest outage of a run in words, which the terminal and the report share. */

import type { OutageSummary } from "../core/result/outage.ts";
import { seconds } from "../core/runtime/runtime.ts";
import { lasting } from "./html/format.ts";

/** Without probes, a time without success may only be a time in which no client has asked. */
const NOUNS: Readonly<Record<OutageSummary["source"], string>> = {
  probes: "longest outage",
  writes: "longest time without a write",
  estimate: "longest outage, estimated",
};

/** What the figure is, such as "longest outage". */
export function nounOfOutage({ source }: OutageSummary): string {
  return NOUNS[source];
}

/** "3.3 s, beginning at 5.4 s (1.5 s of it without a majority)" */
export function describeOutage(outage: OutageSummary): string {
  const { source, from, length, least, unavoidable, isOfLoneNode } = outage;
  const late =
    source === "probes" && least < length
      ? `; Faultline itself was late for ${lasting(length - least)} of it`
      : "";
  return `${lengthOfOutage(outage)}, beginning at ${seconds(from, 1)}${describeUnavoidable(length, unavoidable, isOfLoneNode)}${late}`;
}

/** "3.3 s" or "at least 3.3 s" */
export function lengthOfOutage({ source, length, most }: OutageSummary): string {
  return `${most === undefined && source === "probes" ? "at least " : ""}${lasting(length)}`;
}

/** Words that follow the length of an outage; empty if the faults always left a majority. */
export function describeUnavoidable(length: number, unavoidable: number, isOfLoneNode = false): string {
  if (unavoidable === 0) return "";
  return ` (${lasting(Math.min(unavoidable, length)) === lasting(length) ? "all" : lasting(unavoidable)} of it ${whyUnavoidable(isOfLoneNode)})`;
}

export function whyUnavoidable(isOfLoneNode: boolean): string {
  return isOfLoneNode ? "with a node down or cut off" : "without a majority";
}

/** What a stored message between two nodes says, in any store. Its text may be cut short, so it is not parsed as JSON. */
import type { MessageRecord } from "../../core/result.ts";

/** The term that its sender has reached. A pre-vote only proposes one. */
export function termOf({ what, fields, decoded }: MessageRecord): number | undefined {
  // What follows a bracket may belong to an entry.
  const text = fields ? JSON.stringify(fields) : (what.split("[", 1)[0] as string);
  const term = /\b[Tt]erm"?: ?(-?\d+)(?=[,} ])/.exec(text)?.[1];
  const isPreVote = /pre[-_ ]?(vote|elect)(?!"?: ?false)/i.test(`${decoded?.operation} ${what}`);
  return term === undefined || isPreVote ? undefined : Number(term);
}

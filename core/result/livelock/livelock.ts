/** What a node did over and over while a store did not serve. It explains a verdict, and never decides one. */

import { z } from "zod";
import { SECOND } from "../../runtime/runtime.ts";
import { numberOr } from "../schemas.ts";

const LivelockFields = z.object({
  node: z.string(),
  /** What repeats: an exit or crash of the node, an event, a log line, a system call, or its messages to a peer. */
  kind: z.enum(["end", "event", "line", "call", "message"]),
  /** The reason of the last end, the name of the event, one of the lines, the call with its file, or the peer. */
  what: z.string(),
  /** How often it happened between `from` and `until`, which are times of the history. */
  count: z.number(),
  /** In nanoseconds. */
  from: z.number(),
  /** In nanoseconds. */
  until: z.number(),
  /** How often a second the busiest node did the same while the cluster was healthy. */
  usualRate: numberOr(0),
  /** True if the simulator delayed the node's messages, since they only repeated. */
  isSlowed: z.literal(true).exactOptional(),
});
/** A loop that a node stayed in for the whole time that a violation of liveness or availability lasted. */
export interface Livelock extends Readonly<z.infer<typeof LivelockFields>> {}
export const Livelock: z.ZodType<Livelock> = LivelockFields;

/** The usual events of a replicated log, the most telling first. */
export const EVENT_WORDS: ReadonlyMap<string, string> = new Map([
  ["snapshot-restored", "installed snapshots"],
  ["snapshot-sent", "sent snapshots"],
  ["log-truncated", "truncated its log"],
  ["become-leader", "became the leader"],
  ["become-candidate", "started an election"],
]);
const QUOTED = 80;

/** A sentence without its full stop: "n1 installed snapshots 608 times in 30 s, and never caught up". */
export function describeLivelock({ node, kind, what, count, from, until }: Livelock): string {
  const number = String(count).replace(/\B(?=(\d{3})+$)/g, ",");
  const often = `${number} times in ${Math.round((until - from) / SECOND)} s`;
  const quote = `"${what.length > QUOTED ? `${what.slice(0, QUOTED)}…` : what}"`;
  switch (kind) {
    case "end":
      return `${node} crashed or exited ${often}, the last time with ${quote}`;
    case "event": {
      const outcome = what === "snapshot-restored" ? "and never caught up" : "without progress";
      return `${node} ${EVENT_WORDS.get(what) ?? `reported ${what}`} ${often}, ${outcome}`;
    }
    case "line":
      return `${node} logged a line like ${quote} ${often}, without progress`;
    case "call":
      return `${node} made the system call ${quote} ${often}, without progress`;
    case "message":
      return `${node} sent ${what} the same messages again ${often}, without progress`;
  }
}

/** What a system's patterns find in the logs of its nodes. */

import type { Verdict } from "../../core/checker.ts";
import { template } from "../../core/cluster/template.ts";
import type { Nanos } from "../../core/history/op.ts";
import type { LogPattern } from "./program.ts";

/** Lines after a fatal one that may be its stack trace. */
export const FOLLOWING = 40;
/** Findings that a verdict shows. Beyond them it shows only the first of each signature. */
const SHOWN = 20;

/** The text to report; undefined if the line does not match. */
export function match(
  pattern: LogPattern | undefined,
  line: string,
  following: readonly string[] = [],
): string | undefined {
  // Unlike `test`, `search` keeps no state in an expression with the flag g.
  const found = pattern instanceof RegExp ? line.search(pattern) >= 0 : pattern?.(line, following);
  if (typeof found === "string") return found;
  return found === true ? line : undefined;
}

/** What was found in the log of one node. */
export interface CheckedLog {
  readonly node: string;
  readonly lines: number;
  readonly fatal: readonly string[];
  /** The number of further fatal lines, which the node logged while it had a reason to exit. */
  readonly excusedFatal?: number;
  /** When each fatal line was seen, if that is known. */
  readonly times?: readonly (Nanos | undefined)[];
}

/** A node that panics, or logs a state that it considers impossible, has reported a bug. */
export function logsVerdict(logs: readonly CheckedLog[]): Verdict {
  const lines = logs.reduce((sum, log) => sum + log.lines, 0);
  const found = logs.flatMap(({ node, fatal, times }) =>
    fatal.map((line, i) => ({ node, line, signature: template(line), time: times?.[i] })),
  );
  const first = new Map(found.toReversed().map((each) => [each.signature, each]));
  const shown = found.filter((each, i) => i < SHOWN || first.get(each.signature) === each);
  const excused = logs.reduce((sum, log) => sum + (log.excusedFatal ?? 0), 0);
  const beside =
    excused > 0 ? `; fatal lines of nodes that had a reason to exit, not counted: ${excused}` : "";
  return {
    checker: "logs",
    validity: found.length > 0 ? "invalid" : "valid",
    reason:
      lines + excused === 0
        ? "nothing was logged"
        : `${lines} lines checked, ${found.length} of them fatal${beside}`,
    checked: lines,
    anomalies: shown.map(({ time, ...facts }) => ({
      name: "fatal log entry",
      guarantee: "members: none panics or finds itself in an impossible state",
      explanation: `${facts.node} logged: ${facts.line}`,
      witness: [],
      ...(time !== undefined && { time }),
      facts,
    })),
  };
}

/** What a real backend can say of a run besides its history. */
import type { Verdict } from "../../core/checker.ts";
import type { Nodes } from "./nodes.ts";

/** Findings that a verdict shows. */
const SHOWN = 20;

/** Without a pattern, logs are not checked, and there is no verdict on them. */
export function verdictsOf(nodes: Nodes): Verdict[] {
  return nodes.system.logs?.fatal === undefined ? [] : [logsVerdict(nodes)];
}

/** A node that panics, or finds itself in a state it holds impossible, has told of a bug. */
function logsVerdict(nodes: Nodes): Verdict {
  const logs = nodes.names.map((node) => ({ node, ...nodes.get(node).log.check() }));
  const lines = logs.reduce((sum, log) => sum + log.lines, 0);
  const found = logs.flatMap(({ node, fatal }) => fatal.map((what) => `${node} logged: ${what}`));
  return {
    checker: "logs",
    validity: found.length > 0 ? "invalid" : "valid",
    reason: lines === 0 ? "nothing was logged" : `${lines} lines checked, ${found.length} of them fatal`,
    checked: lines,
    anomalies: found.slice(0, SHOWN).map((explanation) => ({
      name: "fatal log entry",
      guarantee: "members: none panics or finds itself in an impossible state",
      explanation,
      witness: [],
    })),
  };
}

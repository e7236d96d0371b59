/** What the assertions of one run add to its result. */
import type { Anomaly, Verdict } from "../../checker.ts";
import type { AssertionFailure, AssertionLog } from "../../runtime/assertions.ts";

export const ASSERTIONS = "assertions";
/** Characters of details, or of a line, that are quoted. */
const QUOTED = 400;

/** None if no `always` or `unreachable` was evaluated: one run says nothing of a `sometimes`. */
export function assertionVerdicts({ summaries, failures, unreadable }: AssertionLog): Verdict[] {
  const checked = summaries
    .filter(({ kind }) => kind !== "sometimes")
    .reduce((sum, { passed, failed }) => sum + passed + failed, 0);
  const anomalies = failures.map(anomalyOf);
  const verdict = { checker: ASSERTIONS, checked, anomalies };
  if (anomalies[0] !== undefined)
    return [{ ...verdict, validity: "invalid", reason: anomalies[0].explanation }];
  if (unreadable[0] !== undefined) {
    const { node, line } = unreadable[0];
    const reason = `${node} reported an assertion that cannot be read: ${quoted(line)}`;
    return [{ ...verdict, validity: "unknown", reason }];
  }
  return checked === 0 ? [] : [{ ...verdict, validity: "valid", reason: `${checked} evaluations passed` }];
}

/** Each `sometimes` that was true is a coverage point. */
export function assertionPoints({ summaries }: AssertionLog): { readonly [point: string]: number } {
  const met = summaries.filter(({ kind, passed }) => kind === "sometimes" && passed > 0);
  return Object.fromEntries(met.map(({ message, passed }) => [`sometimes: ${message}`, passed]));
}

function anomalyOf({ kind, message, node, time, location, details }: AssertionFailure): Anomaly {
  const what = `${kind}(${JSON.stringify(message)}) ${kind === "always" ? "was false" : "was reached"}`;
  const where = location === undefined ? "" : ` at ${location}`;
  const facts = details === undefined || details === null ? "" : `: ${quoted(JSON.stringify(details))}`;
  return {
    name: message,
    guarantee: "an assertion",
    explanation: `${what} on ${node}${where}${facts}`,
    witness: [],
    facts: { node, assertion: message, kind },
    ...(time !== undefined && { time }),
  };
}

function quoted(text: string): string {
  return text.length > QUOTED ? `${text.slice(0, QUOTED)}…` : text;
}

/**
 * Whether a violation that turns up after a fix breaks the same guarantee as the bug did.
 *
 * Names cannot decide that. What was a lost write may now show as a stale read, or as a broken rule of Raft. So all wrong
 * results of a built-in workload break one guarantee, all outages another, and all crashes a third. A check that the user
 * wrote is a guarantee of its own.
 */
import { SERIAL } from "../../checkers/serial/serial-runs.ts";
import { ASSERTIONS } from "../../core/result/assertions/verdict.ts";
import { LIVENESS } from "../../core/result/failure.ts";
import { builtins, type Registry } from "../registry.ts";
import { namesSite } from "./violation.ts";

/** Besides those of liveness, the checkers of requests that were not served. */
const OF_OUTAGES: readonly string[] = ["availability", "minority", "errors"];
/** The checkers of the rules that a user has put into a node or a client. */
const OF_RULES: readonly string[] = [ASSERTIONS, "client-assertions", "invariants"];

type Guarantee = "no crash" | "no outage" | "right results" | `check ${string}`;

/** Both are signatures, such as "linearizable: stale read", of runs under this workload. */
export function isSameGuarantee(
  a: string,
  b: string,
  workload: string,
  project: Pick<Registry, "checkers">,
): boolean {
  const checkers = [a, b].map((signature) => signature.split(": ")[0] as string);
  const [first, second] = checkers.map((checker) => guaranteeOf(checker, workload, project));
  // Exploring compares a service with its serial runs, and so sees whatever the service's own checks would see.
  const isCompared = checkers.includes(SERIAL) && [first, second].every((each) => each?.startsWith("check "));
  return first === second || isCompared;
}

function guaranteeOf(checker: string, workload: string, project: Pick<Registry, "checkers">): Guarantee {
  if (namesSite({ checker })) return "no crash";
  if (LIVENESS.has(checker) || OF_OUTAGES.includes(checker)) return "no outage";
  const isOwn =
    OF_RULES.includes(checker) ||
    !builtins.workloads.some(({ name }) => name === workload) ||
    project.checkers.some(({ name }) => name === checker);
  return isOwn ? `check ${checker}` : "right results";
}

/**
 * A program that exits with code 0 has not failed, so it has not crashed. It may have obeyed a signal from outside, or
 * run out of work by mistake. If nothing in the run explains such an exit, the run cannot pass.
 */
import type { Verdict } from "../checker.ts";
import type { NodeEnd } from "../result.ts";

/** The checker name of the verdict. */
export const EXITS = "exits";

/** The reasons of such an exit. They quote no log line, since the latest error in the log has not caused the exit. */
const EXPLAINED = "ended by itself (exit code 0)";
const UNEXPLAINED = "exited with code 0, although no fault had stopped it";

/** `isExcused` is true if the node may exit, as after its removal or a fault of its disk. */
export function reasonOfCleanExit(isExcused: boolean): string {
  return isExcused ? EXPLAINED : UNEXPLAINED;
}

/** Returns an unknown verdict that names the nodes, or nothing if each exit is explained. */
export function unexplainedExits(ends: readonly NodeEnd[]): Verdict[] {
  const [first, ...later] = ends.filter(({ reason }) => reason === UNEXPLAINED);
  if (first === undefined) return [];
  const others = [...new Set(later.map(({ node }) => node))].filter((node) => node !== first.node);
  const also = others.length > 0 ? `, and so did ${others.join(", ")}` : "";
  const reason = `${first.node} ${UNEXPLAINED}${also}; see its log, and if the exit is deliberate, declare it with logs.expectedExit`;
  return [{ checker: EXITS, validity: "unknown", reason, checked: 0, anomalies: [] }];
}

/** The last row of a wrong end state. No operation of the history shows it, since its reads are not recorded. */
import { END_STATE } from "../../checkers/end-state/checkers.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { RANK, type Row } from "../explain/row.ts";
import { lasting } from "../html/format.ts";
import type { Focus } from "./focus.ts";

export function endStateRows({ incident: { anomaly }, calls, until }: Focus): Row[] {
  const { replica, limitNs, readAt } = anomaly.facts ?? {};
  if (anomaly.guarantee !== END_STATE || typeof limitNs !== "number") return [];
  const node = typeof replica === "string" ? replica : undefined;
  // The reads of one replica follow each other, and each ends with its response.
  const read = calls.findLast(
    ({ request: { from, to }, replies }) =>
      from === CLIENTS && to === node && (replies.at(-1)?.arrived ?? Infinity) <= Number(readAt),
  );
  const exchange = read?.request.decoded?.exchange;
  const [who, text] = [`${lasting(limitNs)} later`, anomaly.explanation.replace(/\.$/, "")];
  return [{ time: until, order: until + 1, node, exchange, who, text, role: "wrong", rank: RANK.essential }];
}

/** What a probe that showed no anomaly proves. A timeout, a lost connection or a late response prevent nothing. */
import type { ScheduledStatement } from "./schedules.ts";
import { lastOf, misses, type Statement, type Transaction } from "./statements.ts";

/** The database aborted one transaction, blocked one until the other ended, or ran both as scheduled and kept them apart. */
export type Prevention = "aborted" | "blocked" | "isolated";

/** Undefined if the phenomenon had no opportunity to occur. */
export function preventionOf(
  schedule: readonly ScheduledStatement[],
  transactions: readonly Transaction[],
): Prevention | undefined {
  const ran = matched(schedule, transactions);
  const [setup, one, other] = transactions;
  if (ran === undefined || setup === undefined || one === undefined || other === undefined) return undefined;
  if (!seeRowsOf(setup, transactions)) return undefined;
  const [refused, second] = ran.filter(({ type }) => type !== "ok");
  if (refused !== undefined) {
    const isConflict = refused.type === "fail" && refused.f !== "begin" && second === undefined;
    return isConflict && [one, other].some((each) => lastOf(each) === refused) ? "aborted" : undefined;
  }
  if (waits(one, other) || waits(other, one)) return "blocked";
  const inOrder = ran.every(({ invokeIndex }, i) => (ran[i - 1]?.completeIndex ?? -1) < invokeIndex);
  return inOrder ? "isolated" : undefined;
}

/** The statements in the order of the schedule; undefined if they are others, or some are missing without a reason. */
function matched(
  schedule: readonly ScheduledStatement[],
  transactions: readonly Transaction[],
): Statement[] | undefined {
  const left = transactions.map(({ statements }) => [...statements]);
  const ran: Statement[] = [];
  for (const { transaction, call, isOptional } of schedule) {
    if (isOptional && left[transaction]?.[0]?.f !== call.f) continue;
    const statement = left[transaction]?.shift();
    if (statement === undefined && transactions[transaction]?.outcome === "aborted") continue;
    if (statement?.f !== call.f || `${statement.input}` !== `${call.value}`) return undefined;
    ran.push(statement);
  }
  return ran;
}

/** A database that returns nothing at all returns it repeatably. */
function seeRowsOf(setup: Transaction, transactions: readonly Transaction[]): boolean {
  return setup.writes.every(({ key }) =>
    transactions.every(
      ({ reads, statements }) =>
        !reads.some((read) => read.key === key && read.value === null) &&
        !statements.some((statement) => misses(statement, key)),
    ),
  );
}

/** Whether a statement of `one` was still pending when the last of `other` was sent. */
function waits(one: Transaction, other: Transaction): boolean {
  const end = lastOf(other).invokeIndex;
  return one.statements.some(({ invokeIndex, completeIndex }) => invokeIndex < end && end < completeIndex);
}

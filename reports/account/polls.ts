/** Reads that clients repeat, and that add nothing to an account. */
import { groupBy } from "../../core/history/group.ts";
import type { Operation } from "../../core/history/history.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { type Call, isWrite } from "./calls.ts";

/** A read that is made more often is a poll. */
const MAX_PLAIN_READS = 2;

/** A read that asked a dependency and got a new result is no poll, since it may have filled a cache. */
export function pollsAmong(operations: readonly Operation[], calls: readonly Call[]): Operation[] {
  const byOperation = groupBy(calls, ({ operation }) => operation);
  const reads = operations.filter(
    (each) =>
      each.type === "ok" &&
      byOperation.get(each)?.every((call) => call.request.decoded && !call.fate && !isWrite(call)),
  );
  const resultOf = ({ node, output }: Operation): string => JSON.stringify([node, output]);
  return [...groupBy(reads, ({ f, key, input }) => JSON.stringify([f, key, input])).values()]
    .filter(({ length }) => length > MAX_PLAIN_READS)
    .flatMap((alike) =>
      alike.filter(
        (each) =>
          byOperation.get(each)?.every(({ request }) => request.from === CLIENTS) ||
          alike.find((other) => resultOf(other) === resultOf(each)) !== each,
      ),
    );
}

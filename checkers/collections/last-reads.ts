/** What is asked of reads that may lag behind: that everybody has caught up in the end. */

import type { History, OperationOf } from "../../core/history/history.ts";
import type { Json, Nanos } from "../../core/history/op.ts";
import { settledAt } from "./settled.ts";

type Adding<Out extends Json> = {
  add: { in: number; out: null };
  read: { in: null; out: Out };
};

/**
 * Reads after which their processes did nothing more, and that began when no add was in progress any more. None in a
 * history whose end is not known. With `settle`, only those that began so long after the last add and the last fault.
 */
export function lastReads<Out extends Json>(
  history: History<Adding<Out>>,
  settle?: Nanos,
): readonly (OperationOf<Adding<Out>, "read"> & { readonly type: "ok" })[] {
  if (history.columns.unfinished) return [];
  const last = new Map(history.client.map(({ process, invokeIndex }) => [process, invokeIndex]));
  let end = -1;
  const deletes = (history as unknown as History).byFunction("delete");
  for (const { invokeIndex, completeIndex } of [...history.byFunction("add"), ...deletes])
    end = Math.max(end, Number.isFinite(completeIndex) ? completeIndex : invokeIndex);
  const from =
    settle === undefined ? 0 : settledAt(history as unknown as History, history.byFunction("add"), settle);
  return history
    .byFunction("read")
    .filter((read) => read.type === "ok")
    .filter(({ invokeTime }) => settle === undefined || invokeTime >= from)
    .filter(({ process, invokeIndex }) => invokeIndex > end && last.get(process) === invokeIndex);
}

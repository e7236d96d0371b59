/**
 * Compactions that the nemesis made, which no client asked for. Its invocation announces them (`compacts: true`), since
 * clients may notice one before it is complete; its completion may report how far they went (`compactedTo`).
 */
import { declaredIn } from "./declared.ts";
import { faultCall } from "./fault-call.ts";
import { fields } from "./fault-spans.ts";
import type { History } from "./history.ts";
import type { Json, Op } from "./op.ts";

export interface FaultCompaction {
  /** It did not happen before this event. */
  readonly invokeIndex: number;
  /** The highest revision at which it may have compacted; infinite if the history does not say. */
  readonly upTo: number;
}

/** The function by which the nemesis of Jepsen's etcd test compacts. */
const OF_JEPSEN = "compact";

/** A fault may have compacted without announcing it. Any revision may then be gone. */
export function faultCompactions({ nemesis }: Pick<History, "nemesis">): readonly FaultCompaction[] {
  const compactions: FaultCompaction[] = [];
  for (const [position, { index, f, type, value }] of nemesis.entries()) {
    const completion = type === "invoke" ? nemesis[position + 1] : nemesis[position];
    if (type === "invoke" && fields(value).compacts === true) {
      const { compactedTo } = fields(completion?.type === "ok" ? completion.value : null);
      const upTo = typeof compactedTo === "number" ? compactedTo : Number.POSITIVE_INFINITY;
      compactions.push({ invokeIndex: index, upTo });
    } else if (mayCompact(f, completion) && fields(nemesis[position - 1]?.value ?? null).compacts !== true)
      return [{ invokeIndex: -1, upTo: Number.POSITIVE_INFINITY }];
  }
  return compactions;
}

function mayCompact(f: string, completion: Op | undefined): boolean {
  const { verb, fault } = faultCall(f);
  const { needs = [] } = verb === "start" ? declaredIn(fault, (completion?.value ?? null) as Json) : {};
  return f === OF_JEPSEN || needs.includes("admin");
}

/** Whether one of them may have been at `revision` or later, before the event `index`. */
export function mayHaveReached(
  compactions: readonly FaultCompaction[],
  revision: number,
  index: number,
): boolean {
  return compactions.some(({ invokeIndex, upTo }) => invokeIndex < index && upTo >= revision);
}

/** The value of an invocation that may compact. Only a map, or no value at all, has room for that. */
export function announcingCompaction(value: Json): Json {
  return typeof value === "object" && !Array.isArray(value) ? { ...value, compacts: true } : value;
}

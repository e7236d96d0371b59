/** The oracles of registers. */
import { inRealTime, someOrder } from "../../../../../checkers/testdata/brute-force.ts";
import type { History, Operation } from "../../../../../core/history/history.ts";
import type { Json } from "../../../../../core/history/op.ts";
import { distantStore, storeWithIds } from "../distant-store.ts";
import type { Oracle, Subject } from "../subject.ts";
import { converges, lastReads, requestsOf } from "./operations.ts";

/** The value after an operation, or undefined if the operation cannot have had its result. A delete writes null. */
function step(value: Json, { f, type, input, output }: Operation): Json | undefined {
  if (f === "read") return type !== "ok" || output === value ? value : undefined;
  if (f !== "cas") return input;
  const [from, to] = input as [Json, Json];
  if (type === "ok" && output !== (from === value)) return undefined;
  return from === value ? to : value;
}

/**
 * Writes are linearizable at every level. At the weak levels, a read may take effect before it was invoked, unless it is
 * the last read of its node. With `sequential`, a read still follows the earlier operations of its own client.
 */
function register(consistency: string): Oracle {
  const isOrdered = (history: History, key: string): boolean => {
    const last = lastReads(history).map(({ invokeIndex }) => invokeIndex);
    const follows = (a: Operation, b: Operation): boolean =>
      consistency === "linearizable" ||
      b.f !== "read" ||
      last.includes(b.invokeIndex) ||
      (consistency === "sequential" && a.process === b.process);
    const client = requestsOf(history.forKey(key));
    return someOrder({ client }, null, step, (a, b) => inRealTime(a, b) && follows(a, b));
  };
  return {
    isLegal: (history) =>
      (consistency === "linearizable" || converges(history)) &&
      history.keys().every((key) => isOrdered(history, key)),
  };
}

export const registers: readonly Subject[] = [
  ...["linearizable", "sequential", "eventual"].flatMap((consistency) => {
    const common = { workload: "register", client: "register", oracle: register(consistency) };
    return [
      { ...common, options: { consistency, keys: 2 }, registry: distantStore },
      { ...common, options: { consistency, keys: 2, cas: 0, write: 5 }, registry: storeWithIds },
    ];
  }),
  {
    workload: "lin-kv",
    client: "maelstrom",
    options: { keys: 2 },
    registry: distantStore,
    oracle: register("linearizable"),
  },
];

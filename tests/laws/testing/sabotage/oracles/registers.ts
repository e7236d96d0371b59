/** The oracles of registers. */
import { inRealTime, someOrder } from "../../../../../checkers/testdata/brute-force.ts";
import type { Operation } from "../../../../../core/history/history.ts";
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

/** Of a client's equal reads in a row, only the first and the last add anything to the search. */
function withoutEqualReads(all: readonly Operation[]): Operation[] {
  return all.filter((each) => {
    const own = all.filter(({ process, type }) => process === each.process && type !== "fail");
    const around = [-1, 0, 1].map((offset) => own[own.indexOf(each) + offset]);
    return !around.every((other) => other?.f === "read" && other.output === each.output);
  });
}

/**
 * Writes are linearizable at every level. At the weak levels, a read may take effect before it was invoked, unless it is
 * the last read of its node. With `sequential`, a read still follows the values that its own client has seen.
 */
function isOrdered(client: readonly Operation[], last: readonly number[], consistency: string): boolean {
  if (consistency === "linearizable") return someOrder({ client }, null, step);
  const follows = (a: Operation, b: Operation): boolean =>
    b.f !== "read" ||
    last.includes(b.invokeIndex) ||
    (consistency === "sequential" && a.process === b.process);
  const precedes = (a: Operation, b: Operation): boolean => inRealTime(a, b) && follows(a, b);
  return someOrder({ client: withoutEqualReads(client) }, null, step, precedes);
}

function register(consistency: string): Oracle {
  return {
    isLegal(history) {
      const last = lastReads(history).map(({ invokeIndex }) => invokeIndex);
      return (
        (consistency === "linearizable" || converges(history)) &&
        history.keys().every((key) => isOrdered(requestsOf(history.forKey(key)), last, consistency))
      );
    },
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

/** The oracles of registers. */
import { someOrder } from "../../../../../checkers/testdata/brute-force.ts";
import type { History, Operation } from "../../../../../core/history/history.ts";
import type { Json } from "../../../../../core/history/op.ts";
import { distantStore } from "../distant-store.ts";
import type { Oracle, Subject } from "../subject.ts";

/** The value after an operation, or undefined if the operation cannot have had its result. */
function step(value: Json, { f, type, input, output }: Operation): Json | undefined {
  if (f === "read") return type !== "ok" || output === value ? value : undefined;
  if (f !== "cas") return input;
  const [from, to] = input as [Json, Json];
  if (type === "ok" && output !== (from === value)) return undefined;
  return from === value ? to : value;
}

function eachKey(history: History, holds: (part: History) => boolean): boolean {
  return history.keys().every((key) => holds(history.forKey(key)));
}

const linearizable: Oracle = {
  isLegal: (history) => eachKey(history, (part) => someOrder(part, null, step)),
};

export const registers: readonly Subject[] = [
  {
    workload: "register",
    client: "register",
    options: { keys: 2 },
    registry: distantStore,
    oracle: linearizable,
  },
  {
    workload: "lin-kv",
    client: "maelstrom",
    options: { keys: 2 },
    registry: distantStore,
    oracle: linearizable,
  },
];

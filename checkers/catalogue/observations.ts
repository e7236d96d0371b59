/** What a history shows of its objects: a verdict of valid needs something that could have been wrong. */
import type { History, Operation } from "../../core/history/history.ts";
import * as calls from "./calls.ts";
import type { Specification } from "./catalogue.ts";

/** The models whose checkers accept any order of writes, unless a write has a result to check. */
const BLIND: readonly calls.Calls[] = [
  calls.register,
  calls.causalRegister,
  calls.casRegister,
  calls.keyedRegister,
  calls.texts,
  calls.queue,
  calls.stack,
  calls.versionedRegister,
  calls.changingSet,
  calls.counter,
  calls.registers,
  calls.transactions,
];
const WRITES = new Set(["write", "put", "set", "delete", "append", "enqueue", "push", "add", "remove"]);

/** Models that hold or fail whatever the order of operations is. */
const ORDERLESS: readonly calls.Calls[] = [
  calls.transactions,
  calls.longFork,
  calls.insertions,
  calls.identifiers,
  calls.bank,
  calls.parts,
  calls.echo,
];

/** The ok reads whose result is nil, if the model's verdict depends on what that means. */
export function nilReads(specification: Specification, history: History): number {
  if (!specification.heeds?.includes("nilIsUnknown")) return 0;
  let count = 0;
  for (const operation of history.operations()) if (isNilRead(specification, operation)) count++;
  return count;
}

function isNilRead(specification: Specification, { type, f, output }: Operation): boolean {
  if (type !== "ok") return false;
  if (specification.calls === calls.registers && Array.isArray(output))
    return output.some((step) => Array.isArray(step) && String(step[0]).startsWith("r") && step[2] === null);
  const value = specification.calls === calls.versionedRegister && Array.isArray(output) ? output[1] : output;
  return (f === "read" || f === "get") && value === null;
}

/** Whether only writes succeeded, which any order explains. */
export function observesNothing(
  specification: Specification,
  history: History,
  nilIsUnknown: boolean,
): boolean {
  if (!BLIND.includes(specification.calls)) return false;
  const skipsNil = nilIsUnknown && specification.heeds?.includes("nilIsUnknown") === true;
  for (const operation of history.operations())
    if (operation.type === "ok" && observes(specification, operation, skipsNil)) return false;
  return true;
}

/** Whether a successful operation has a result that the model checks. */
function observes(specification: Specification, operation: Operation, skipsNil: boolean): boolean {
  const { f, input, output } = operation;
  if (f === "txn") {
    const steps = [output, input].find(Array.isArray) ?? [];
    return steps.some(
      (step) => Array.isArray(step) && String(step[0]).startsWith("r") && !(skipsNil && step[2] === null),
    );
  }
  if (specification.calls === calls.versionedRegister && Array.isArray(output) && output[0] !== null)
    return true;
  if (WRITES.has(f)) return specification.calls === calls.changingSet && typeof output === "boolean";
  return !(skipsNil && isNilRead(specification, operation));
}

export function needsOrder(specification: Specification): boolean {
  return !ORDERLESS.includes(specification.calls);
}

/**
 * What the registers of a history seem to have held before it began.
 *
 * A value is evidence only if an operation found it before any write of its register was acknowledged, and if no operation
 * tries to write it there. Otherwise a read from the future or of a failed write would pass for an initial value. The
 * exception is 0, with which the registers of Knossos and many others begin, and which their tests also write.
 */
import { unwrapped } from "../../checkers/catalogue/translations.ts";
import { canonical } from "../../core/history/canonical.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";

/** What an operation has found in a register, or has tried to write there. */
interface Access {
  readonly isWrite: boolean;
  readonly value: Json;
  /** Set for a compare-and-set that completed without swapping. */
  readonly isRefused?: true;
  /** Only the registers of a transaction have names. */
  readonly name?: string;
}

/** In these models all registers have one initial value, which no transaction may write. */
const WITH_ONE_VALUE = ["rw-register", "read-committed", "read-atomic", "causal-consistency"];

const ACCESSES = new Map<string, (operation: Operation) => Access[]>([
  ["register", ofRegister],
  ["cas-register", ofRegister],
  ["kv-register", ofRegister],
  ["versioned-register", ofVersionedRegister],
  ...["multi-register", ...WITH_ONE_VALUE].map((model) => [model, ofTransaction] as const),
]);

/** The value for `--init`, with which the caller has to check the history. Undefined without evidence, or for another model. */
export function initialRegisters(model: string, history: History, nilIsUnknown: boolean): Json | undefined {
  const accessesOf = ACCESSES.get(model);
  if (accessesOf === undefined) return undefined;
  const all = history.client.flatMap((operation) =>
    accessesOf(operation).map((each) => ({ ...each, operation })),
  );
  const found = new Map<string | undefined, Json>();
  for (const accesses of groupBy(all, ({ operation, name }) =>
    JSON.stringify([operation.key, name]),
  ).values()) {
    const writes = accesses.filter(({ isWrite }) => isWrite);
    const written = new Set(writes.map(({ value }) => textOf(value)));
    const overwritten = writes.reduce(
      (first, { operation, isRefused }) =>
        operation.type === "ok" && !isRefused ? Math.min(first, operation.completeIndex) : first,
      Infinity,
    );
    const early = accesses
      .filter(
        ({ isWrite, operation }) =>
          !isWrite && operation.type === "ok" && operation.invokeIndex < overwritten,
      )
      .map(({ value }) => value);
    const unwritten = early.find((value) => value !== null && !written.has(textOf(value)));
    const { name } = accesses[0] as Access;
    if (unwritten !== undefined) found.set(name, unwritten);
    else if (!found.has(name) && early.includes(0) && (nilIsUnknown || !early.includes(null)))
      found.set(name, 0);
  }
  if (WITH_ONE_VALUE.includes(model))
    return [...found.values()].find((first) => !all.some(({ isWrite, value }) => isWrite && value === first));
  return found.size === 0 || found.has(undefined) ? found.get(undefined) : Object.fromEntries(found);
}

function textOf(value: Json): string {
  return JSON.stringify(canonical(value));
}

function ofRegister({ f, input, output = null }: Pick<Operation, "f" | "input" | "output">): Access[] {
  if (f === "read" || f === "get") return [{ isWrite: false, value: unwrapped(output) }];
  if (f !== "cas") return [{ isWrite: true, value: f === "delete" ? null : input }];
  const [from = null, to = null] = input as readonly Json[];
  if (unwrapped(output) === false) return [{ isWrite: true, value: to, isRefused: true }];
  return [
    { isWrite: false, value: from },
    { isWrite: true, value: to },
  ];
}

function ofVersionedRegister({ f, input, output }: Operation): Access[] {
  const withoutVersion = (pair: Json | undefined): Json => (Array.isArray(pair) ? pair[1] : null);
  return ofRegister({ f, input: withoutVersion(input), output: withoutVersion(output) });
}

function ofTransaction({ input, output }: Operation): Access[] {
  return (input as readonly (readonly [string, Json, Json])[]).map(([f, register, value], i) => {
    const isWrite = !f.startsWith("r");
    const name = typeof register === "string" ? register : JSON.stringify(register);
    return { isWrite, name, value: isWrite ? value : (Object(output)[i]?.[2] ?? null) };
  });
}

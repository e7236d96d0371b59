/** The values with which the registers of a history may have begun. */
import { unwrapped } from "../../checkers/catalogue/translations.ts";
import { canonical } from "../../core/history/canonical.ts";
import { hasRevision } from "../../core/history/formats/fields.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";

/** What an operation does with a register, if the operation takes effect. A refused compare-and-set excludes a value. */
export interface Access {
  readonly kind: "finds" | "writes" | "excludes";
  readonly value: Json;
  /** Only the registers of a transaction have names. */
  readonly name?: string;
  readonly operation: Operation;
}

/** The accesses of an operation in a history of one key, or undefined if the model is not one of linearizable registers. */
export function accessorOf(
  model: string,
  history: History,
): ((operation: Operation) => Access[]) | undefined {
  if (model === "multi-register") return ofTransaction;
  if (model === "versioned-register") {
    const withoutVersion = (pair: Json | undefined): Json => (Array.isArray(pair) ? pair[1] : null);
    return (each) => ofRegister(each, withoutVersion(each.input), withoutVersion(each.output));
  }
  const isText = model === "kv" && !history.columns.functions.includes("append");
  if (!isText && !["register", "cas-register", "kv-register"].includes(model)) return undefined;
  let isPlain = false;
  for (const { input } of history.operations()) isPlain ||= [input].flat().some(hasRevision);
  return (each) => {
    const output = each.output ?? null;
    return ofRegister(each, each.input, isPlain ? output : unwrapped(output));
  };
}

/** For each register, the accesses that `candidatesFor` looks at. All accesses of a long history may not fit into memory. */
export function beginningsOf(all: Iterable<Access>, nilIsUnknown: boolean): Map<string, Access[]> {
  const registers = new Map<string, { settled: number; answered: number; kept: Access[] }>();
  for (const access of all) {
    const { name = "", kind, operation } = access;
    const own = registers.get(name) ?? { settled: Infinity, answered: 0, kept: [] };
    registers.set(name, own);
    if (operation.invokeIndex < Math.max(own.settled, own.answered)) own.kept.push(access);
    if (operation.type !== "ok" || operation.invokeIndex > own.settled || !counts(access, nilIsUnknown))
      continue;
    own.answered = Math.max(own.answered, operation.completeIndex);
    if (kind !== "excludes") own.settled = Math.min(own.settled, operation.completeIndex);
  }
  return new Map([...registers].map(([name, { kept }]) => [name, kept]));
}

function counts({ kind, value, operation: { type, f } }: Access, nilIsUnknown: boolean): boolean {
  return type !== "fail" && !(kind === "finds" && value === null && nilIsUnknown && f !== "cas");
}

/**
 * The initial values to try for one register. If any initial value makes the history linearizable, one of these does:
 * the initial value matters only to operations that began before the first read or write was acknowledged.
 */
export function candidatesFor(all: readonly Access[], nilIsUnknown: boolean): Json[] {
  const accesses = all.filter((each) => counts(each, nilIsUnknown));
  const settled = accesses.reduce(
    (first, { kind, operation }) =>
      operation.type === "ok" && kind !== "excludes" ? Math.min(first, operation.completeIndex) : first,
    Infinity,
  );
  const early = accesses.filter(({ operation }) => operation.invokeIndex < settled);
  const found = early.filter(({ kind }) => kind === "finds");
  const writes = groupBy(
    accesses.filter(({ kind }) => kind === "writes"),
    ({ value }) => textOf(value),
  );
  const unexplained = found.find(
    ({ value, operation: { type, completeIndex } }) =>
      type === "ok" &&
      !writes.get(textOf(value))?.some(({ operation }) => operation.invokeIndex < completeIndex),
  );
  if (unexplained !== undefined) return [unexplained.value];
  const values = found.map(({ value }) => value);
  if (early.some(({ kind }) => kind === "excludes")) values.push(null, unmentioned(early));
  return values.length === 0 ? [null] : distinct(values);
}

/** Whether a failed write of `value` had begun when that value was first found. A compare-and-set fails too often to count. */
export function followsFailedWrite(accesses: Iterable<Access>, name: string, value: Json): boolean {
  const same: Access[] = [];
  for (const each of accesses)
    if ((each.name ?? "") === name && textOf(each.value) === textOf(value)) same.push(each);
  const found = same.reduce(
    (first, { kind, operation }) =>
      kind === "finds" && operation.type === "ok" ? Math.min(first, operation.completeIndex) : first,
    Infinity,
  );
  return (
    found < Infinity &&
    same.some(
      ({ kind, operation }) =>
        kind === "writes" &&
        operation.type === "fail" &&
        operation.f !== "cas" &&
        operation.invokeIndex < found,
    )
  );
}

/** The first version that a `versioned-register` reports, if it exceeds the number of changes that had begun by then. */
export function unexplainedFirstVersion({ client }: History): number | undefined {
  for (const own of groupBy(client, ({ key }) => key).values()) {
    const [first] = own
      .filter(({ type, output }) => type === "ok" && typeof Object(output)[0] === "number")
      .sort((a, b) => a.completeIndex - b.completeIndex);
    if (first === undefined) continue;
    const changes = own.filter(({ f, invokeIndex }) => f !== "read" && invokeIndex < first.completeIndex);
    if (Object(first.output)[0] > changes.length) return Object(first.output)[0];
  }
  return undefined;
}

export function distinct(values: readonly Json[]): Json[] {
  return [...new Map(values.map((value) => [textOf(value), value])).values()];
}

export function textOf(value: Json): string {
  return JSON.stringify(canonical(value));
}

function unmentioned(accesses: readonly Access[]): number {
  const mentioned = new Set(accesses.map(({ value }) => value));
  let value = 0;
  while (mentioned.has(value)) value++;
  return value;
}

function ofRegister(operation: Operation, input: Json, output: Json): Access[] {
  const { f, type } = operation;
  if (f === "read" || f === "get") return type === "ok" ? [{ kind: "finds", value: output, operation }] : [];
  if (f !== "cas") return [{ kind: "writes", value: f === "delete" ? null : input, operation }];
  const [from = null, to = null] = input as readonly Json[];
  if (type === "ok" && output === false) return [{ kind: "excludes", value: from, operation }];
  return [
    { kind: "finds", value: from, operation },
    { kind: "writes", value: to, operation },
  ];
}

export function ofTransaction(operation: Operation): Access[] {
  const { input, output, type } = operation;
  return (input as readonly (readonly [string, Json, Json])[]).flatMap(
    ([f, register, value], i): Access[] => {
      const name = nameOf(register);
      if (!f.startsWith("r")) return [{ kind: "writes", name, value, operation }];
      return type === "ok" ? [{ kind: "finds", name, value: Object(output)[i]?.[2] ?? null, operation }] : [];
    },
  );
}

export function nameOf(register: Json): string {
  return typeof register === "string" ? register : textOf(register);
}

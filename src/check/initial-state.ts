/**
 * A history that some initial values of its registers explain is not invalid, unless the initial values are declared.
 * This file searches for such values.
 */
import { withColumns } from "../../checkers/catalogue/dialects.ts";
import { Budget, type Validity, type Verdict } from "../../core/checker.ts";
import { NONE, TYPES } from "../../core/history/columns.ts";
import { groupBy } from "../../core/history/group.ts";
import { History } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { checkAll } from "../../core/result/compose.ts";
import type { ModelCase } from "./case.ts";
import {
  type Access,
  accessorOf,
  beginningsOf,
  candidatesFor,
  distinct,
  followsFailedWrite,
  nameOf,
  ofTransaction,
  textOf,
} from "./initial-registers.ts";
import { checkersOf } from "./source.ts";

/** An initial state with which a history is not invalid. */
export interface InitialState {
  /** Unknown if the search gave up. */
  readonly validity: Exclude<Validity, "invalid">;
  /** The value for `--init`. It is missing if the registers began with different values, which the flag cannot express. */
  readonly init?: Json;
  /** What each key or register held, unless it was empty. */
  readonly values: readonly (readonly [name: string, value: Json])[];
  /** Set if the tool that recorded the history would blame a failed write for a value of this state. */
  readonly isOfFailedWrite?: boolean;
}

type Check = (history: History, init: Json) => Validity;

/** In these models a value identifies its write, so a value that is written to a register is not its initial value. */
const WITH_UNIQUE_WRITES = ["rw-register", "read-committed", "read-atomic", "causal-consistency"];

/** How many combinations are tried for the registers of one key, and how many values are tried for all keys at once. */
const MOST = { combinations: 256, shared: 4 };

/** Undefined if the history is invalid with any initial state, or if the model has no registers. Spends `budget`. */
export function initialState(
  { specification: { name: model }, conventions, origin }: ModelCase,
  history: History,
  { anomalies }: Verdict,
  nilIsUnknown: boolean,
  budget: Budget,
): InitialState | undefined {
  const within =
    (steps: Budget): Check =>
    (part, init) =>
      checkAll(checkersOf({ model, conventions: { ...conventions, nilIsUnknown, init } }), part, steps)[0]
        ?.validity ?? "unknown";
  // The keys with anomalies come first, so that the other keys cannot use up the budget before them.
  const witnesses = new Set(anomalies.flatMap(({ witness }) => witness));
  const [blamed, all] = [new Set<string | undefined>(), new Set<string | undefined>()];
  for (const { key, invokeIndex, completeIndex } of history.operations())
    (witnesses.has(invokeIndex) || witnesses.has(completeIndex) ? blamed : all).add(key);
  const keys = [...new Set([...blamed, ...all])];
  const parts = keys.length < 2 ? [history] : keys.map((key) => partOf(history, key));
  const states: InitialState[] = [];
  for (const part of parts) {
    const state = WITH_UNIQUE_WRITES.includes(model)
      ? ofTransactions(part, within(budget))
      : ofRegisters(model, part, nilIsUnknown, within(budget));
    if (state === undefined) return undefined;
    states.push(state);
  }
  const isOfFailedWrite = origin.jepsen === true && states.some((state) => state.isOfFailedWrite);
  const values = states.flatMap((state, i) =>
    state.values.map(([name, value]) => [[keys[i], name].filter(isNamed).join(" "), value] as const),
  );
  if (values.length === 0 && states.every(({ validity }) => validity === "valid")) return undefined;
  const validity = states.every((state) => state.validity === "valid") ? "valid" : "unknown";
  const inits = distinct(states.flatMap(({ init = null }) => (init === null ? [] : [init])));
  if (model === "multi-register" && inits.length > 1) inits.unshift(Object.assign({}, ...inits));
  const init =
    parts.length === 1
      ? inits[0]
      : inits
          .slice(0, MOST.shared)
          .find((each) => within(new Budget(budget.total))(history, each) === validity);
  return { validity, values, isOfFailedWrite, ...(init !== undefined && { init }) };
}

/** Whether a register seems to have begun with a value that is also written to it, which the model rules out. */
export function mayRewriteInitialValue(model: string, { client }: History): boolean {
  if (!WITH_UNIQUE_WRITES.includes(model)) return false;
  const registers = groupBy(client.flatMap(ofTransaction), ({ operation, name }) =>
    JSON.stringify([operation.key, name]),
  );
  return [...registers.values()].some((own) => {
    const candidates = candidatesFor(own, false).map(textOf);
    return own.some(({ kind, value }) => kind === "writes" && candidates.includes(textOf(value)));
  });
}

/** The operations without a key are those of one more object. */
function partOf(history: History, key: string | undefined): History {
  if (key !== undefined) return history.forKey(key);
  const { columns, rows } = history;
  return new History(
    { columns, nemesis: [] },
    rows.filter((row) => columns.key[row] === NONE),
  );
}

function isNamed(name: Json | undefined): boolean {
  return name !== undefined && name !== "";
}

function ofRegisters(
  model: string,
  history: History,
  nilIsUnknown: boolean,
  check: Check,
): InitialState | undefined {
  const accessesOf = accessorOf(model, history);
  if (accessesOf === undefined) return undefined;
  const all = function* (): Generator<Access> {
    for (const operation of history.operations()) yield* accessesOf(operation);
  };
  const registers = beginningsOf(all(), nilIsUnknown);
  const choices = [...registers].map(([name, own]) => [name, candidatesFor(own, nilIsUnknown)] as const);
  let [best, tried]: [InitialState | undefined, number] = [undefined, 0];
  for (const chosen of combinations(choices)) {
    const values = chosen.filter(([, value]) => value !== null);
    const init =
      model === "multi-register" && values.length > 0 ? Object.fromEntries(values) : (values[0]?.[1] ?? null);
    const isLast = ++tried > MOST.combinations;
    const validity = isLast ? "unknown" : check(history, init);
    if (validity === "invalid") continue;
    const isOfFailedWrite = values.some(
      ([name, value]) => value !== 0 && followsFailedWrite(all(), name, value),
    );
    if (validity === "valid" && !isOfFailedWrite) return { validity, init, values };
    if (best === undefined || validity === "valid") best = { validity, init, values, isOfFailedWrite };
    if (isLast) break;
  }
  return best;
}

/** Each way to choose one value for every register. */
function* combinations(
  choices: readonly (readonly [name: string, values: readonly Json[]])[],
): Generator<(readonly [string, Json])[]> {
  const count = choices.reduce((product, [, values]) => product * values.length, 1);
  for (let number = 0; number < count; number++) {
    let rest = number;
    yield choices.map(([name, values]) => {
      const value = values[rest % values.length] as Json;
      rest = Math.floor(rest / values.length);
      return [name, value];
    });
  }
}

/** A value that is read from a register, and that no transaction tries to write there, can only be its initial value. */
function ofTransactions(history: History, check: Check): InitialState | undefined {
  const initial = new Map<string, Json>();
  for (const [name, own] of groupBy(history.client.flatMap(ofTransaction), ({ name = "" }) => name)) {
    const written = new Set(own.flatMap(({ kind, value }) => (kind === "writes" ? textOf(value) : [])));
    const [first = null, second] = distinct(
      own.flatMap(({ kind, value }) => (kind === "finds" && !written.has(textOf(value)) ? [value] : [])),
    );
    if (second !== undefined) return undefined;
    if (first !== null) initial.set(name, first);
  }
  const validity = check(withoutInitial(history, initial), null);
  if (validity === "invalid") return undefined;
  const [init = null, another] = distinct([...initial.values()]);
  const isShared = another === undefined && typeof init !== "object" && check(history, init) === validity;
  return { validity, values: [...initial], ...(isShared && { init }) };
}

/** The history in which each read of an initial value finds the register empty. */
function withoutInitial(history: History, initial: ReadonlyMap<string, Json>): History {
  const { values, type } = history.columns;
  const output = history.columns.output.slice();
  for (const row of history.rows) {
    const steps = TYPES[type[row] as number] === "ok" ? values.decode(output[row] as number) : null;
    if (!Array.isArray(steps)) continue;
    output[row] = values.encode(
      (steps as [string, Json, Json][]).map(([f, register, value = null]) => {
        const isInitial = textOf(value) === textOf(initial.get(nameOf(register)) ?? null);
        return [f, register, isInitial ? null : value];
      }),
    );
  }
  return withColumns(history, { output });
}

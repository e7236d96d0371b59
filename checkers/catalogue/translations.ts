/** From operations as others record them to the calls that models and checkers know. */

import type { Checker, Divisible } from "../../core/checker.ts";
import { canonical } from "../../core/history/canonical.ts";
import { TYPES } from "../../core/history/columns.ts";
import { hasRevision } from "../../core/history/formats/fields.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import { independent } from "../independent.ts";
import { asCalled, type Called, linearizable } from "../linearizable/checker.ts";
import { type CounterCall, counter, roundedCounter, roundingOf } from "../models/counter.ts";
import type { KvCall } from "../models/kv.ts";
import type { MultiRegisterCall, RegisterStep } from "../models/multi-register.ts";
import { type RegisterCall, register } from "../models/register.ts";
import type { VersionResult } from "../models/versioned-register.ts";
import { withColumns } from "./dialects.ts";

const [OK, INFO] = [TYPES.indexOf("ok"), TYPES.indexOf("info")] as const;

/** That the functions of a history are a checker's does not make their values so: what they are is seen then. */
export function untyped<S extends Signature>(checker: Checker<S>): Checker {
  return checker as unknown as Checker;
}

/** A history has as many objects as keys, if it has keys at all. */
export function perKey<S extends Signature>(checker: Checker<S>): Checker {
  const separately = independent(checker);
  return untyped<S>({
    name: checker.name,
    check: (history, budget) =>
      (history.columns.keys.length > 0 ? separately : checker).check(history, budget),
  });
}

/** The checker of histories that are rewritten first. */
export function rewriting(checker: Checker, rewrite: (history: History) => History): Checker {
  return {
    name: checker.name,
    check: (history, budget) => checker.check(rewrite(history), budget),
    linearizations: (history) => checker.linearizations?.(rewrite(history)) ?? [],
  };
}

/** The checker, for which an ok read of null found `empty`; without that, nobody knows what it read. */
export function readingNil(empty: Json | undefined, checker: Checker): Checker {
  return rewriting(checker, (history) => {
    const c = history.columns;
    const read = c.functions.indexOf("read");
    const [nothing, found] = [c.values.encode(null), c.values.encode(empty ?? null)];
    const isNil = (row: number): boolean =>
      c.type[row] === OK && c.f[row] === read && c.output[row] === nothing;
    return empty === undefined
      ? withColumns(history, { type: c.type.map((type, row) => (isNil(row) ? INFO : type)) })
      : withColumns(history, { output: c.output.map((output, row) => (isNil(row) ? found : output)) });
  });
}

/** To broadcast a message is to add it to what all members know. One that arrives twice may be listed twice. */
export function asSet(checker: Checker): Checker {
  return rewriting({ ...checker, name: "broadcast" }, (history) => {
    const { columns } = history;
    const functions = columns.functions.map((f) => (f === "broadcast" ? "add" : f));
    const { values } = columns;
    const output = columns.output.map((code, row) => {
      const messages = columns.type[row] === OK ? values.decode(code) : null;
      if (!Array.isArray(messages)) return code;
      const distinct = new Set<Json>(messages);
      return distinct.size === messages.length ? code : values.encode([...distinct]);
    });
    return withColumns(history, { functions, output });
  });
}

/** The checker, to which answers that are lists or maps are their JSON texts. */
export function answersAsText(checker: Checker): Checker {
  return rewriting(checker, (history) => {
    const { values } = history.columns;
    const output = history.columns.output.map((code) =>
      values.isScalar(code) ? code : values.encode(JSON.stringify(canonical(values.decode(code)))),
    );
    return withColumns(history, { output });
  });
}

/** As `asCalled`, for values that may be maps: checkers compare their texts. */
export function asCanonical<In extends { readonly f: string; readonly value: Json }>({
  f,
  input,
  output,
}: Operation): Called<In, Json> {
  return { input: { f, value: canonical(input) } as In, output: output && canonical(output) };
}

const REGISTER_FUNCTIONS: { readonly [f: string]: RegisterCall["f"] } = {
  read: "read",
  get: "read",
  cas: "cas",
};

export function registerChecker(init: Json, nilIsUnknown: boolean): Divisible {
  const [plain, wrapped] = [(answer: Json) => answer, unwrapped].map((unwrap) =>
    linearizable(register(canonical(init)), (operation: Operation): Called<RegisterCall, Json> => {
      const f = REGISTER_FUNCTIONS[operation.f] ?? "write";
      const input = {
        f,
        value: operation.f === "delete" ? null : canonical(operation.input),
      } as RegisterCall;
      if (operation.type !== "ok") return { input, output: undefined };
      if (f === "write") return { input, output: null };
      const answer = canonical(unwrap(operation.output));
      // Jepsen repeats the input of a compare-and-set that swapped.
      if (f === "cas") return { input, output: answer !== false };
      return { input, output: answer === null && nilIsUnknown ? undefined : answer };
    }),
  ) as [Divisible, Divisible];
  const chosen = (history: History): Divisible =>
    hasRevision(init) || writesRevisions(history) ? plain : wrapped;
  return {
    name: plain.name,
    check: (history, budget) => chosen(history).check(history, budget),
    begin: (history, patience) => chosen(history).begin(history, patience),
    settlement: (history, object, steps) => chosen(history).settlement(history, object, steps),
  };
}

/** Whether a field `revision` belongs to the values themselves, and is not the store's. */
function writesRevisions({ columns: { values, input }, rows }: History): boolean {
  return rows.some((row) => {
    const code = input[row] as number;
    if (values.isScalar(code)) return false;
    const last = values.length(code) === 2 ? values.item(code, 1) : code;
    return !values.isScalar(last) && hasRevision(values.decode(last));
  });
}

/** What a read found, or whether a compare-and-set did swap, without the revision beside it. */
export function unwrapped(answer: Json): Json {
  if (!hasRevision(answer)) return answer;
  const { value, swapped } = answer;
  return value === undefined ? (swapped ?? answer) : value;
}

export function versionedCall({ f, input, output }: Operation): Called<RegisterCall, VersionResult> {
  const [, value] = canonical(input) as readonly [null, Json];
  return {
    input: { f, value } as RegisterCall,
    output: (output && canonical(output)) as VersionResult | undefined,
  };
}

/** The checker of a linearizable counter. It allows for the rounding of the history's amounts. */
export const linearizableCounter: Checker = {
  name: linearizable(counter, counterCall).name,
  check: (history, budget) => counterCheckerFor(history).check(history, budget),
  linearizations: (history) => counterCheckerFor(history).linearizations?.(history) ?? [],
};

function counterCheckerFor(history: History): Checker {
  const amounts = history.byFunction("add").map(({ input }) => input as number);
  return linearizable(roundedCounter(roundingOf(amounts)), counterCall);
}

/** Jepsen repeats what was added. */
function counterCall(operation: Operation): Called<CounterCall, Json> {
  const called = asCalled<CounterCall>(operation);
  return operation.f === "add" && operation.output !== undefined ? { ...called, output: null } : called;
}

/** A get that was ok with null has an unknown result. */
export function textCall(operation: Operation): Called<KvCall, Json> {
  const called = asCalled<KvCall>(operation);
  return operation.f === "get" && called.output === null ? { ...called, output: undefined } : called;
}

/** Steps may be called read and write, too. A read of unknown result is left out: it observed nothing. */
export function transactionCall(nilIsUnknown: boolean) {
  return ({ input, output }: Operation): Called<MultiRegisterCall, readonly RegisterStep[]> => {
    const asked = canonical(input) as readonly RegisterStep[];
    const answered = (output && canonical(output)) as readonly RegisterStep[] | undefined;
    const steps: RegisterStep[] = [];
    const results: RegisterStep[] = [];
    asked.forEach(([f, register, value], i) => {
      const kind = f.startsWith("r") ? "r" : "w";
      const result = answered?.[i]?.[2] ?? null;
      if (kind === "r" && result === null && nilIsUnknown) return;
      const name = typeof register === "string" ? register : JSON.stringify(register);
      steps.push([kind, name, kind === "r" ? null : value]);
      results.push([kind, name, kind === "r" ? result : value]);
    });
    return { input: { f: "txn", value: steps }, output: answered && results };
  };
}

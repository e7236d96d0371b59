/** A user's sequential model, as the linearizability checker needs it. */

import { Budget, type Checker, type Verdict } from "../../core/checker.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { History } from "../../core/history/history.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import { assertionMessage } from "../../core/result/assertions/thrown.ts";
import { UsageError } from "../../core/usage-error.ts";
import { linearizable, type Translation } from "../linearizable/checker.ts";
import { Disagreement } from "../linearizable/decision.ts";
import type { Model } from "../linearizable/model.ts";
import { type NondeterministicModel, powerSet } from "../linearizable/power-set.ts";
import type { Functions } from "./final-state.ts";
import { otherOrders, sortedText } from "./key-order.ts";
import { neverReturned } from "./missing-result.ts";
import { called, mistake, shown, unexpected } from "./property.ts";
import { withoutRetries } from "./retries.ts";
import {
  AS_ARGUMENTS,
  AS_JSON,
  hasNaN,
  isEqual,
  isNothing,
  missingMaker,
  recordable,
  restored,
  typeOf,
  withoutOrigins,
} from "./values.ts";

export interface SequentialModel {
  /** Its place in the definition, for errors. */
  readonly where: string;
  readonly init: unknown;
  /** The argument that names the object. */
  readonly key: string | undefined;
  readonly step: {
    readonly [f: string]: ((state: unknown, args: unknown, result: unknown) => unknown) | undefined;
  };
}

interface Input {
  readonly f: string;
  readonly args: Json;
}

/** What the steps have shown during one check. */
interface Compared {
  /** The functions whose result a step has compared: with anything, and with something other than null. */
  readonly any: Set<string>;
  readonly valued: Set<string>;
  /** The functions that have operations of unknown outcome. */
  readonly indefinite: Set<string>;
  /** The functions in `indefinite` whose step changes the state only if it is given a result. */
  readonly needingResult: Set<string>;
}

/** One way in which a step may end. */
type Outcome = { readonly state?: unknown; readonly result?: unknown };

/** Ends a check that took the model for deterministic, when a write lists several outcomes. */
class Branching extends Error {}

/** Ends a check that took the order of keys for meaningless, when a step may depend on it. */
class OrderMatters extends Error {}

/**
 * How a search treats states that differ only in the order of their keys. Merging them keeps the search small, and an
 * order of operations that it finds is replayed without merging. If it finds none, "probed" merges too, but tests whether
 * a step depends on the order of keys. If the replay fails or a step does, the states are kept apart.
 */
type KeyOrder = "merged" | "probed" | "kept";

/** The probe tries only a few orders of keys, so a search that keeps all apart gets these steps to refute a violation. */
const EXACT_STEPS = 20_000;

export function modelChecker(definition: SequentialModel, functions: Functions): Checker {
  const { where, key, step } = definition;
  const compared: Compared = {
    any: new Set(),
    valued: new Set(),
    indefinite: new Set(),
    needingResult: new Set(),
  };
  const translation: Translation<Signature, Input, Json> = {
    calls({ f, input, output }) {
      if (!Object.hasOwn(step, f) || missingMaker(input) !== undefined) return [];
      const args = withoutOrigins(input);
      const object =
        key === undefined ? "" : (fields(args)[key] ?? fields(restored(args, AS_JSON) as Json)[key]);
      if (object === undefined)
        throw new UsageError(`${where}.key: ${called(f, args)} has no argument ${key}`);
      return [
        { object: typeof object === "string" ? object : JSON.stringify(object), input: { f, args }, output },
      ];
    },
  };
  const model = modelOf(definition, functions, compared);
  const deterministic = linearizable(asDeterministic(model), translation);
  const general = linearizable(powerSet(model), translation);
  const searched = (history: History, budget: Budget): Verdict => {
    const first = new Budget(budget.left);
    try {
      const verdict = deterministic.check(history, first);
      budget.spend(first.total - first.left);
      return verdict;
    } catch (error) {
      if (error instanceof Branching) return general.check(history, budget);
      throw error;
    }
  };
  const verdictOf = (history: History, budget: Budget): Verdict => {
    const { left } = budget;
    const searchedWith = (order: KeyOrder, own: Budget): Verdict => {
      Object.assign(model, { order, hasBranched: false });
      return searched(history, own);
    };
    Object.assign(model, { hasUnsortedKeys: false, hasReorderingRead: false });
    try {
      const verdict = searchedWith("merged", budget);
      if (!model.hasReorderingRead && !(verdict.validity === "invalid" && model.hasUnsortedKeys))
        return verdict;
      searchedWith("probed", new Budget(left));
      if (!model.hasReorderingRead) {
        const exact = searchedWith("kept", new Budget(Math.min(left, EXACT_STEPS)));
        if (exact.validity === "valid") return exact;
      }
      model.order = "merged";
      return verdict;
    } catch (error) {
      const isOfOrder =
        error instanceof OrderMatters ||
        (error instanceof Disagreement && model.order !== "kept" && model.hasUnsortedKeys);
      if (isOfOrder) return searchedWith("kept", budget);
      throw error;
    }
  };
  return {
    name: general.name,
    linearizations: (history) =>
      (model.hasBranched ? general : deterministic).linearizations?.(
        withoutRetries(history, functions.retried),
      ) ?? [],
    check(history, budget) {
      for (const seen of Object.values(compared)) seen.clear();
      const checked = withoutRetries(history, functions.retried);
      for (const { f, type } of checked.operations()) if (type === "info") compared.indefinite.add(f);
      const verdict = verdictOf(checked, budget);
      const reads = Object.keys(step).filter((f) => !functions.writes.includes(f));
      const reason = doubtOf(verdict, history, reads, compared);
      return reason === undefined
        ? verdict
        : { checker: general.name, validity: "unknown", reason, checked: 0, anomalies: [] };
    },
  };
}

/** Why a verdict says nothing about the system. */
function doubtOf(
  { validity }: Verdict,
  history: History,
  reads: readonly string[],
  { any, valued, needingResult }: Compared,
): string | undefined {
  const resultsOf = (f: string): Json[] =>
    history.client.flatMap((each) => (each.f === f && each.type === "ok" ? [each.output] : []));
  const silent = validity === "invalid" ? [...valued].find((f) => resultsOf(f).every(isNothing)) : undefined;
  if (silent !== undefined) return neverReturned(silent);
  const [needing] = validity === "invalid" ? needingResult : [];
  if (needing !== undefined)
    return `model.step.${needing} changes the state only if it is given a result, but some ${needing} has an unknown outcome; if the result is undefined, return a list of all that the operation may have done`;
  if (validity !== "valid") return undefined;
  const ignored = reads.find((f) => !any.has(f) && resultsOf(f).length > 0);
  if (ignored !== undefined)
    return `model.step.${ignored} returned no result, so that read was not checked; return { result }, or remove the step`;
  return valued.size > 0 || reads.some((f) => any.has(f))
    ? undefined
    : "the model compared no result; an operation must succeed whose step returns { result }";
}

type OwnModel = NondeterministicModel<string, Input, Json> & {
  order: KeyOrder;
  /** Whether a write has listed several outcomes. */
  hasBranched: boolean;
  /** Whether the search may have merged states whose keys have different orders. */
  hasUnsortedKeys: boolean;
  /** Whether a read has changed the order of keys, which the search has ignored. */
  hasReorderingRead: boolean;
};

/** The model for as long as no write lists several outcomes. Its search is faster, since reads can be placed at once. */
function asDeterministic(model: OwnModel): Model<string, Input, Json> {
  return {
    ...model,
    init: model.init[0] as string,
    step(state, input, output) {
      const after = model.steps(state, input, output);
      if (model.hasBranched) throw new Branching();
      return after[0];
    },
  };
}

/** States are JSON texts, so each step gets a copy that it may change. */
function modelOf(
  { where, init, key, step }: SequentialModel,
  { writes }: Functions,
  compared: Compared,
): OwnModel {
  /** The first state that had methods, which its copies lack. */
  let stripped: string | undefined;
  const textOf = (place: string, state: unknown): string =>
    stateText(place, state, (part) => {
      if (stripped === undefined && hasOwnMethods(part)) stripped = place;
    });
  const outcomesOf = (state: Json, { f, args }: Input, result: unknown): readonly Outcome[] => {
    const own = step[f];
    const [copy, given] = restored([state, args], AS_ARGUMENTS) as unknown[];
    const isBlind = (own?.length ?? 0) > 2 && result === undefined;
    const place = `${where}.step.${f}${isBlind ? ", given undefined for an unknown result," : ""}`;
    return stepped(place, copy, () => own?.(copy, given, result), stripped).map((next) => ({
      state: copy,
      ...next,
    }));
  };
  const dependsOnOrder = (before: string, input: Input): boolean => {
    const others = otherOrders(before);
    if (others.length === 0) return false;
    // A step that sees the result may reject all these orders, and yet accept another.
    if ((step[input.f]?.length ?? 0) > 2) return true;
    const endsOf = (from: Json): string =>
      outcomesOf(from, input, undefined)
        .map((next) => sortedText(stateText(`${where}.step.${input.f}`, next)))
        .sort()
        .join();
    const ends = endsOf(JSON.parse(before) as Json);
    return others.some((other) => endsOf(other) !== ends);
  };
  const steps = (before: string, { f, args }: Input, output: Json | undefined): readonly string[] => {
    const place = `${where}.step.${f}`;
    const isShown = output !== undefined;
    const result = isShown ? (restored(output, AS_ARGUMENTS) ?? null) : undefined;
    const seesResult = (step[f]?.length ?? 0) > 2;
    const outcomes = outcomesOf(JSON.parse(before) as Json, { f, args }, result);
    if (model.order === "probed" && dependsOnOrder(before, { f, args })) throw new OrderMatters();
    if (seesResult && isShown) compared.any.add(f);
    if (outcomes.length > 1 && writes.includes(f)) model.hasBranched = true;
    const isChange = (after: string): boolean => after !== before && keyOf(after) !== keyOf(before);
    const states: string[] = [];
    for (const next of outcomes) {
      const fits = output === undefined || !("result" in next) || matches(f, next.result, output);
      // A single outcome is examined even if it does not fit, so that a mistake in its state is not taken for a violation.
      if (!fits && outcomes.length > 1) continue;
      const after = textOf(`the state of ${place}`, next.state);
      const isRead = !writes.includes(f);
      if (isRead && isChange(after))
        throw new UsageError(`${place} changes the state, but ${f} is a read; declare it with write()`);
      if (isRead && after !== before) model.hasReorderingRead = true;
      if (fits) states.push(isRead ? before : after);
    }
    if (seesResult && result !== undefined && result !== null) compared.valued.add(f);
    if (
      seesResult &&
      isShown &&
      compared.indefinite.has(f) &&
      states.some(isChange) &&
      !steps(before, { f, args }, undefined).some(isChange)
    )
      compared.needingResult.add(f);
    return states;
  };
  const matches = (f: string, result: unknown, output: Json): boolean => {
    const expected = JSON.parse(stateText(`the result of ${where}.step.${f}`, result)) as Json;
    compared.any.add(f);
    if (expected !== null) compared.valued.add(f);
    return isEqual(expected, output);
  };
  const keyOf = (state: string): string => {
    const own = model.order === "kept" ? state : sortedText(state);
    if (own !== state) model.hasUnsortedKeys = true;
    return own;
  };
  const model: OwnModel = {
    name: "model",
    summary: "the workload's own sequential model",
    init: [textOf(`${where}.init`, init)],
    order: "merged",
    hasBranched: false,
    hasUnsortedKeys: false,
    hasReorderingRead: false,
    key: keyOf,
    steps,
    observes: ({ f }) => !writes.includes(f),
    describe({ f, args }, output) {
      // Reports name the object already, and have little room.
      const others =
        key === undefined
          ? args
          : Object.fromEntries(Object.entries(fields(args)).filter(([name]) => name !== key));
      const isSilent = output === undefined || ((output === null || isNothing(output)) && writes.includes(f));
      return `ran ${called(f, others)}${isSilent ? "" : ` → ${shown(output)}`}`;
    },
    show: (state) => shown(JSON.parse(state) as Json),
  };
  return model;
}

/** A value as JSON, with its keys in their order. `where` names the value in errors. Throws UsageError. */
export function stateText(where: string, value: unknown, meter?: (part: unknown) => void): string {
  const written = JSON.stringify(recordable(where, value ?? null, meter));
  if (hasNaN(written)) throw new UsageError(`${where} has NaN; look for a field that is missing or misspelt`);
  return written;
}

/** Whether a part of a state is a function, or an instance of a class that a copy does not restore. */
function hasOwnMethods(part: unknown): boolean {
  if (typeof part !== "object" || part === null) return typeof part === "function";
  const name: unknown = Object.getPrototypeOf(part)?.constructor?.name;
  return name !== undefined && name !== typeOf(part) && !Buffer.isBuffer(part);
}

/**
 * There is no outcome if the step fails an assertion: its operation cannot have taken effect in this state. `stripped`
 * names a state that has lost its methods.
 */
function stepped(where: string, state: unknown, step: () => unknown, stripped?: string): readonly Outcome[] {
  let next: unknown;
  try {
    next = step();
  } catch (error) {
    if (assertionMessage(error) !== undefined) return [];
    if (stripped !== undefined && /^TypeError: .* is not (a function|iterable)/.test(String(error)))
      throw new UsageError(
        `${stripped} has methods, but each step gets a copy that has only the data (${(error as Error).message}); make the state of plain objects, arrays, Maps and Sets`,
      );
    throw mistake(where, error);
  }
  const outcomes: readonly unknown[] = Array.isArray(next) ? next : [next];
  // A step that returns its state, which happens to be an empty list, does not mean that its operation is impossible.
  if (next !== state && outcomes.every(isOutcome)) return outcomes;
  throw new UsageError(
    `${where} returned ${unexpected(next)}; return { state }, { result } or { state, result }, or a list of these`,
  );
}

function isOutcome(value: unknown): value is Outcome {
  const names = typeof value === "object" && value !== null ? Object.keys(value) : [];
  return names.length > 0 && names.every((name) => name === "state" || name === "result");
}

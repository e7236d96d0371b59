/** A user's sequential model, as the linearizability checker needs it. */

import type { Checker, Verdict } from "../../core/checker.ts";
import { canonical } from "../../core/history/canonical.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { History } from "../../core/history/history.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import { assertionMessage } from "../../core/result/assertions/thrown.ts";
import { UsageError } from "../../core/usage-error.ts";
import { linearizable } from "../linearizable/checker.ts";
import type { Model } from "../linearizable/model.ts";
import type { Functions } from "./final-state.ts";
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
  withoutOrigins,
} from "./values.ts";

export interface SequentialModel {
  /** Its place in the definition, for errors. */
  readonly where: string;
  readonly init: unknown;
  /** The argument that names the object. */
  readonly key: string | undefined;
  readonly step: { readonly [f: string]: ((state: unknown, args: unknown) => unknown) | undefined };
}

interface Input {
  readonly f: string;
  readonly args: Json;
}

/** The functions whose result a step has compared: with anything, and with something other than null. */
interface Compared {
  readonly any: Set<string>;
  readonly valued: Set<string>;
}

export function modelChecker(definition: SequentialModel, functions: Functions): Checker {
  const { where, key, step } = definition;
  const compared: Compared = { any: new Set(), valued: new Set() };
  const checker = linearizable<Signature, string, Input, Json>(modelOf(definition, functions, compared), {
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
  });
  return {
    name: checker.name,
    linearizations: (history) => checker.linearizations?.(withoutRetries(history, functions.retried)) ?? [],
    check(history, budget) {
      compared.any.clear();
      compared.valued.clear();
      const verdict = checker.check(withoutRetries(history, functions.retried), budget);
      const reads = Object.keys(step).filter((f) => !functions.writes.includes(f));
      const reason = doubtOf(verdict, history, reads, compared);
      return reason === undefined
        ? verdict
        : { checker: checker.name, validity: "unknown", reason, checked: 0, anomalies: [] };
    },
  };
}

/** Why a verdict says nothing about the system. */
function doubtOf(
  { validity }: Verdict,
  history: History,
  reads: readonly string[],
  { any, valued }: Compared,
): string | undefined {
  const resultsOf = (f: string): Json[] =>
    history.client.flatMap((each) => (each.f === f && each.type === "ok" ? [each.output] : []));
  const silent = validity === "invalid" ? [...valued].find((f) => resultsOf(f).every(isNothing)) : undefined;
  if (silent !== undefined) return neverReturned(silent);
  if (validity !== "valid") return undefined;
  const ignored = reads.find((f) => !any.has(f) && resultsOf(f).length > 0);
  if (ignored !== undefined)
    return `model.step.${ignored} returned no result, so that read was not checked; return { result }, or remove the step`;
  return valued.size > 0 || reads.some((f) => any.has(f))
    ? undefined
    : "the model compared no result; an operation must succeed whose step returns { result }";
}

/** States are canonical JSON, so equal states have the same key, and each step gets a copy that it may change. */
function modelOf(
  { where, init, key, step }: SequentialModel,
  { writes }: Functions,
  compared: Compared,
): Model<string, Input, Json> {
  return {
    name: "model",
    summary: "the workload's own sequential model",
    init: text(`${where}.init`, init),
    key: (state) => state,
    step(before, { f, args }, output) {
      const place = `${where}.step.${f}`;
      const [copy, given] = restored([JSON.parse(before) as Json, args], AS_ARGUMENTS) as unknown[];
      const next = stepped(place, () => step[f]?.(copy, given));
      if (next === undefined) return undefined;
      const after = text(`the state of ${place}`, "state" in next ? next.state : copy);
      if (after !== before && !writes.includes(f))
        throw new UsageError(`${place} changes the state, but ${f} is a read; declare it with write()`);
      if (output === undefined || !("result" in next)) return after;
      const expected = JSON.parse(text(`the result of ${place}`, next.result)) as Json;
      compared.any.add(f);
      if (expected !== null) compared.valued.add(f);
      return isEqual(expected, output) ? after : undefined;
    },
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
}

function text(where: string, value: unknown): string {
  const written = JSON.stringify(canonical(recordable(where, value ?? null)));
  if (hasNaN(written)) throw new UsageError(`${where} has NaN; look for a field that is missing or misspelt`);
  return written;
}

/** Undefined if the step fails an assertion: its operation cannot have taken effect in this state. */
function stepped(
  where: string,
  step: () => unknown,
): { readonly state?: unknown; readonly result?: unknown } | undefined {
  let next: unknown;
  try {
    next = step();
  } catch (error) {
    if (assertionMessage(error) !== undefined) return undefined;
    throw mistake(where, error);
  }
  const names = typeof next === "object" && next !== null ? Object.keys(next) : [];
  if (names.length > 0 && names.every((name) => name === "state" || name === "result")) return next as object;
  throw new UsageError(
    `${where} returned ${unexpected(next)}; return { state }, { result } or { state, result }`,
  );
}

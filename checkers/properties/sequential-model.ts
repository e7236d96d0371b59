/** A user's sequential model, as the linearizability checker needs it. */
import type { Checker } from "../../core/checker.ts";
import { canonical } from "../../core/history/canonical.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { Json, Signature } from "../../core/history/op.ts";
import { UsageError } from "../../core/usage-error.ts";
import { linearizable } from "../linearizable/checker.ts";
import type { Model } from "../linearizable/model.ts";
import type { Functions } from "./final-state.ts";
import { called, mistake, recordable, shown } from "./property.ts";
import { withoutRetries } from "./retries.ts";

export interface SequentialModel {
  /** Its place in the definition, for errors. */
  readonly where: string;
  readonly init: unknown;
  /** The argument that names the object. */
  readonly key: string | undefined;
  readonly step: { readonly [f: string]: ((state: Json, args: Json) => unknown) | undefined };
}

interface Input {
  readonly f: string;
  readonly args: Json;
}

export function modelChecker(definition: SequentialModel, functions: Functions): Checker {
  const { where, key, step } = definition;
  const checker = linearizable<Signature, string, Input, Json>(modelOf(definition, functions), {
    calls({ f, input: args, output }) {
      if (!Object.hasOwn(step, f)) return [];
      const object = key === undefined ? "" : fields(args)[key];
      if (object === undefined)
        throw new UsageError(`${where}.key: ${called(f, args)} has no argument ${key}`);
      return [
        { object: typeof object === "string" ? object : JSON.stringify(object), input: { f, args }, output },
      ];
    },
  });
  return {
    name: checker.name,
    check: (history, budget) => checker.check(withoutRetries(history, functions.retried), budget),
  };
}

/** States are canonical JSON, so equal states have the same key, and each step gets a copy that it may change. */
function modelOf(
  { where, init, key, step }: SequentialModel,
  { writes }: Functions,
): Model<string, Input, Json> {
  const text = (place: string, value: unknown): string => JSON.stringify(canonical(recordable(place, value)));
  return {
    name: "model",
    summary: "the workload's own sequential model",
    init: text(`${where}.init`, init),
    key: (state) => state,
    step(before, { f, args }, output) {
      const place = `${where}.step.${f}`;
      const copy = JSON.parse(before) as Json;
      const next = stepped(place, () => step[f]?.(copy, JSON.parse(JSON.stringify(args)) as Json));
      const after = text(`the state of ${place}`, "state" in next ? next.state : copy);
      if (after !== before && !writes.includes(f))
        throw new UsageError(`${place} changes the state, but ${f} is a read; declare it with write()`);
      if (output === undefined || !("result" in next)) return after;
      return text(`the result of ${place}`, next.result) === JSON.stringify(canonical(output))
        ? after
        : undefined;
    },
    observes: ({ f }) => !writes.includes(f),
    describe({ f, args }, output) {
      // Reports name the object already, and have little room.
      const others =
        key === undefined
          ? args
          : Object.fromEntries(Object.entries(fields(args)).filter(([name]) => name !== key));
      const isSilent = output === undefined || (output === null && writes.includes(f));
      return `ran ${called(f, others)}${isSilent ? "" : ` → ${shown(output)}`}`;
    },
    show: (state) => shown(JSON.parse(state) as Json),
  };
}

function stepped(
  where: string,
  step: () => unknown,
): { readonly state?: unknown; readonly result?: unknown } {
  let next: unknown;
  try {
    next = step();
  } catch (error) {
    throw mistake(where, error);
  }
  const names = typeof next === "object" && next !== null ? Object.keys(next) : [];
  if (names.length > 0 && names.every((name) => name === "state" || name === "result")) return next as object;
  throw new UsageError(
    `${where} returned ${shown(next as Json)}; return { state }, { result } or { state, result }`,
  );
}

/** What a workload declares of its functions, so that a script's calls can be checked before the run. */
import type { z } from "zod";
import type { Json, Nanos, Signature } from "../history/op.ts";
import type { Random } from "../runtime/random.ts";
import { SECOND } from "../runtime/runtime.ts";

/**
 * How a script may call one function of a {@link Workload}.
 *
 * @example
 * const add: FunctionForm = { argument: z.int(), example: 1 };
 */
export interface FunctionForm<In extends Json = Json, Out extends Json = Json> {
  /** The schema of its `value`. Without one, it takes none. */
  readonly argument?: z.ZodType | undefined;
  /** A right `value`, for error messages. */
  readonly example?: In;
  /** Draws the `value` of a step that has none, and the example. `serial` is new in the run. */
  draw?(serial: number, random: Random): In;
  /** The key of a call that names none. Without this or `keys`, it takes no key. */
  readonly key?: string;
  /** The schema of its `key`; any string by default. */
  readonly keys?: z.ZodType;
  /** Whether it changes nothing. */
  readonly isRead?: boolean;
  /**
   * True if the call listens for a given time, as a watch does, so that the next steps are meant to overlap it.
   *
   * @hidden
   */
  readonly listens?: boolean;
  /**
   * The least `timeout` with which a call can wait for as long as its `value` says.
   *
   * @hidden
   */
  leastTimeout?(value: In): Nanos;
  /** The schema of what a step may `expect`. If the function takes no argument, the step's `value` is expected too. */
  readonly result?: z.ZodType;
  /** The part of its output that is compared with `expect`; all of it by default. */
  resultOf?(output: Out): Json;
  /**
   * For clients that hold something, such as a lock: which client makes a step that has no `on`. One that "opens" a
   * session tries the nodes in turn until it succeeds, and that client also makes each step that "continues" it. A step
   * "apart" tries the nodes in turn too, and always by a new client, also with `on`.
   *
   * @hidden
   */
  readonly session?: "opens" | "continues" | "apart";
  /** The values by which the checkers tell writes apart. If a script repeats one, their anomalies count as unknown. */
  unique?(value: In, key: string | undefined): readonly Json[];
}

/** The forms of a workload's functions, by name. */
export type Functions<S extends Signature = Signature> = {
  readonly [F in keyof S]: FunctionForm<S[F]["in"], S[F]["out"]>;
};

interface Stated {
  readonly f?: string | undefined;
  readonly value?: Json | undefined;
  readonly expect?: Json | undefined;
}

export function formOf(functions: Functions | undefined, f = ""): FunctionForm | undefined {
  return functions !== undefined && Object.hasOwn(functions, f) ? functions[f] : undefined;
}

/** Whether a `value` says what the function returns. Null never does, since histories give it to every read. */
export function isValueExpected(form: FunctionForm | undefined): boolean {
  return form?.result !== undefined && form.argument === undefined;
}

/** The remedy if a call's `value` needs more time than the plan's `timeout`, which is in seconds. */
export function whyOverlong(
  form: FunctionForm | undefined,
  value: Json | undefined,
  timeout: number,
): string | undefined {
  const least = value === undefined || value === null ? 0 : (form?.leastTimeout?.(value) ?? 0) / SECOND;
  return least > timeout
    ? `timeout is ${timeout} s, which is too short for its value; set timeout: ${Math.floor(least) + 1}`
    : undefined;
}

/** The result that a step or a call expects, if any. */
export function expectedOf({ f, value, expect }: Stated, functions: Functions | undefined): Json | undefined {
  return expect === undefined && isValueExpected(formOf(functions, f)) ? (value ?? undefined) : expect;
}

/**
 * Recognizes which specification a history is meant for, and describes what does not fit the one that it is checked
 * against.
 */

import { excerpt } from "../../core/history/formats/text-source.ts";
import type { History } from "../../core/history/history.ts";
import { type Calls, transactions } from "./calls.ts";
import { type Specification, specifications } from "./catalogue.ts";
import { translated } from "./dialects.ts";
import { anything, shapeOf } from "./shape.ts";

/**
 * Returns the first of the {@link specifications} that a history seems to be meant for.
 *
 * @example
 * guess(history)?.checker({ init: null, nilIsUnknown: false }).check(history, new Budget(1_000_000));
 */
export function guess(history: History): Specification | undefined {
  return specifications.find(
    (specification) =>
      mismatch(specification, history) === undefined && (specification.fits?.(history) ?? true),
  );
}

/**
 * Says in words why a specification cannot check a history, or returns undefined if it can.
 *
 * @example
 * const usable = specifications.filter((specification) => mismatch(specification, history) === undefined);
 */
export function mismatch(specification: Specification, history: History): string | undefined {
  const { name, calls } = specification;
  return mismatchOfCalls(`model ${name}`, calls, translated(specification, history));
}

/** The same for any calls; `owner` is whose they are. */
export function mismatchOfCalls(owner: string, calls: Calls, history: History): string | undefined {
  const { columns, rows } = history;
  const { functions, values } = columns;
  const strange = functions.find((f) => !Object.hasOwn(calls, f));
  if (strange !== undefined)
    return `${owner} has no function ${strange}; it has ${Object.keys(calls).join(", ")}`;
  if (columns.untimed && calls !== transactions)
    return `${owner} is about real time, and the history has no real-time order`;
  const expected = functions.map((f) => {
    const [given, answered] = (calls[f] as string).split(" -> ") as [string, string];
    return { f, given, answered, input: shapeOf(given), output: shapeOf(answered) };
  });
  for (const row of rows) {
    const { f, given, answered, input, output } = expected[columns.f[row] as number] as (typeof expected)[0];
    const wrong = (
      index: number | undefined,
      what: string,
      code: number | undefined,
      shape: string,
    ): string =>
      `event ${index}: ${f} ${what} ${excerpt(values.decode(code as number))}, where ${owner} has ${shape}`;
    if (input !== anything && !input(values.decode(columns.input[row] as number)))
      return wrong(columns.invokeIndex[row], "is given", columns.input[row], given);
    if (output === anything || columns.type[row] !== 0) continue;
    if (!output(values.decode(columns.output[row] as number)))
      return wrong(columns.completeIndex[row], "answers", columns.output[row], answered);
  }
  return undefined;
}

/** How far the checks of a run have come, for its page and its line of progress. */
import type { CheckedSoFar } from "../../core/runner/tasks.ts";
import { counted, lasting } from "../html/format.ts";

/** "checked 2400 operations (the first 48 s)" */
export function describeChecked({ operations, until, undecided }: CheckedSoFar): string {
  const except = undecided.length === 0 ? "" : `, except for ${undecided.join(", ")}`;
  return `checked ${counted(operations, "operation")} (the first ${lasting(until)}${except})`;
}

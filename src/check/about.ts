import { TYPES } from "../../core/history/columns.ts";
import { groupBy } from "../../core/history/group.ts";
import type { History } from "../../core/history/history.ts";
import { IDLE } from "../../core/history/op.ts";
import type { HistoryFile } from "../store/history-file.ts";
import type { HistoryInput } from "./input.ts";

export const TORN =
  "The file ends in the middle of a line: its writer died. Everything before it is checked.";

export function about(
  { name, notes }: HistoryInput,
  file: HistoryFile,
  checkedBy: string,
): readonly string[] {
  const { history, format, torn, origin } = file;
  const { length, type } = history.columns;
  const [, failed, unknown] = TYPES.map((_, code) =>
    type.reduce((sum, each) => sum + Number(each === code), 0),
  );
  return [
    `${name}: ${format}, ${length} operations; ${length === 0 ? "no client did anything that a model could check" : checkedBy}`,
    ...notes,
    ...file.notes,
    ...(failed || unknown
      ? [`Without a result to check: ${failed} that failed, ${unknown} of unknown outcome.`]
      : []),
    ...nemesisLine(history),
    ...(origin.unordered ? ["Only completions are recorded, so all operations count as concurrent."] : []),
    ...(torn ? [TORN] : []),
  ];
}

/** Names every function of the nemesis, with how often it was invoked. */
function nemesisLine({ nemesis }: History): readonly string[] {
  const invoked = nemesis.filter(({ type, f }) => type === "invoke" && f !== IDLE);
  const counts = [...groupBy(invoked, ({ f }) => f)].map(([f, { length }]) =>
    length > 1 ? `${f} ×${length}` : f,
  );
  return counts.length === 0 ? [] : [`Operations of the nemesis: ${counts.join(", ")}.`];
}

export function guessedFrom({ columns }: History): string {
  return `, as its functions are ${listed(columns.functions)}`;
}

export function listed(functions: readonly string[]): string {
  return `${functions.slice(0, 12).join(", ") || "none"}${functions.length > 12 ? ", …" : ""}`;
}

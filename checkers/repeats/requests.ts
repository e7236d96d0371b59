/**
 * Requests that were sent more than once with one id. The first attempt is an ordinary operation, such as `add`, and each
 * further attempt is an operation `repeat` that names it. A checker is given one operation for each request.
 */
import { type Columns, gathered, TYPES } from "../../core/history/columns.ts";
import { listIn } from "../../core/history/group.ts";
import { History, type Operation } from "../../core/history/history.ts";
import type { Json, Signature } from "../../core/history/op.ts";

export const REPEAT = "repeat";

/**
 * The value of a `repeat`, whose key is that of its request. The request is the latest call with this function, key and
 * value, not counting the last `skip` of them. Unlike an index, that still names it in a shrunk run.
 */
export type Repetition = { readonly f: string; readonly value: Json; readonly skip?: number };

/** The attempts of one request, in the order of their invocation. */
export interface Request {
  readonly first: Operation;
  readonly repeats: readonly Operation[];
}

/** Says of a repetition whether it counts as a request of its own: for certain, perhaps, or not. */
export type Reading = (repeat: Operation) => "again" | "perhaps again" | undefined;

/** It is equal for the calls that a {@link Repetition} counts. */
export function contentOf(f: string, key: string | undefined, value: Json): string {
  return JSON.stringify([f, key, value], (_, part: unknown) =>
    typeof part === "object" && part !== null && !Array.isArray(part)
      ? Object.fromEntries(Object.entries(part).sort(([a], [b]) => (a < b ? -1 : 1)))
      : part,
  );
}

/** Whether any request was repeated. That stays true of the history that {@link asRequests} makes. */
export function hasRepeats({ columns }: { readonly columns: Columns }): boolean {
  return columns.functions.includes(REPEAT);
}

/** The requests that were repeated, in the order of their first repetition. */
export function repeatedIn({ client }: Pick<History, "client">): Request[] {
  const calls = new Map<string, Operation[]>();
  const repeats = new Map<Operation, Operation[]>();
  for (const operation of client) {
    const { f, key, input } = operation;
    if (f !== REPEAT) listIn(calls, contentOf(f, key, input)).push(operation);
    else if (input !== null) {
      const { f: original, value, skip = 0 } = input as Repetition;
      const first = calls.get(contentOf(original, key, value))?.at(-1 - skip);
      if (first !== undefined) listIn(repeats, first).push(operation);
    }
  }
  return [...repeats].map(([first, own]) => ({ first, repeats: own }));
}

/** The attempts that may have been applied. */
export function effectiveIn({ first, repeats }: Request): Operation[] {
  return [first, ...repeats].filter(({ type }) => type !== "fail");
}

/** The columns that say how an operation ended. */
const ENDING = ["type", "completeNode", "completeIndex", "completeTime", "output", "error"] as const;

/**
 * The history without `repeat`. A request is one operation, from its first attempt that did not fail to its first
 * acknowledgement. Events keep their indexes, so a witness in this history is one in the original.
 */
export function asRequests<S extends Signature>(typed: History<S>, reading?: Reading): History<S> {
  if (!hasRepeats(typed)) return typed;
  const history = typed as unknown as History;
  const { client, rows, columns: source } = history;
  const rowOf = new Map(client.map((operation, i) => [operation, rows[i] as number]));
  /** For each attempt that stays: its request, and the attempt whose outcome it gets, unless that is unknown. */
  const kept = new Map<Operation, { readonly first: Operation; readonly ending: Operation | undefined }>();
  const dropped = new Set<Operation>();
  for (const request of repeatedIn(history)) {
    const { first } = request;
    const [earliest, ...later] = effectiveIn(request);
    if (earliest === undefined) continue;
    if (earliest !== first) dropped.add(first);
    const separate = later.filter((attempt) => reading?.(attempt) !== undefined);
    const [acknowledged = earliest] = [earliest, ...later]
      .filter((attempt) => attempt.type === "ok" && !separate.includes(attempt))
      .sort((a, b) => a.completeIndex - b.completeIndex);
    kept.set(earliest, { first, ending: acknowledged });
    for (const attempt of separate)
      kept.set(attempt, { first, ending: reading?.(attempt) === "again" ? attempt : undefined });
  }
  const remaining = client.filter((each) => kept.has(each) || (each.f !== REPEAT && !dropped.has(each)));
  const columns = gathered(
    source,
    Int32Array.from(remaining, (each) => rowOf.get(each) as number),
  );
  for (const [row, operation] of remaining.entries()) {
    const { first, ending } = kept.get(operation) ?? {};
    if (first === undefined) continue;
    for (const name of ["f", "input"] as const)
      columns[name][row] = source[name][rowOf.get(first) as number] as number;
    if (ending === undefined) columns.type[row] = TYPES.indexOf("info");
    else for (const name of ENDING) columns[name][row] = source[name][rowOf.get(ending) as number] as number;
  }
  return new History<S>({ columns, nemesis: history.nemesis });
}

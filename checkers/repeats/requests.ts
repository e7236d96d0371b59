/**
 * Requests that were sent more than once with one id. The first attempt is an ordinary operation, such as `add`, and each
 * further attempt is an operation `repeat` that names it. A checker is given one operation for each request.
 */
import { type Columns, gathered, TYPES } from "../../core/history/columns.ts";
import { listIn } from "../../core/history/group.ts";
import { History, type Operation } from "../../core/history/history.ts";
import type { Json, Nanos, Signature } from "../../core/history/op.ts";

export const REPEAT = "repeat";

/**
 * The value of a `repeat`, whose key is that of its request. The request is the latest call with this function, key and
 * value, not counting the last `skip` of them. Unlike an index, that still names it in a shrunk run.
 */
export type Repetition = {
  readonly f: string;
  readonly value: Json;
  readonly skip?: number;
  /** Set if only the default of a parameter suggests that the client takes an id. The store may then know no ids. */
  readonly guessed?: boolean;
};

/** The attempts of one request, in the order of their invocation. */
export interface Request {
  readonly first: Operation;
  readonly repeats: readonly Operation[];
}

/** The repetitions that count as a further application of their request, for certain or perhaps. */
export type Reading = ReadonlyMap<Operation, "again" | "perhaps again">;

/** A time at which a store may apply a request: from the invocation of one attempt to the outcome of `ending`. */
export interface Application {
  readonly attempt: Operation;
  readonly ending: Operation;
}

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

/** Every checker of a workload asks for the requests of the same operations. */
const known = new WeakMap<readonly Operation[], readonly Request[]>();

/** The requests that were repeated, in the order of their first repetition. */
export function repeatedIn({ client }: Pick<History, "client">): readonly Request[] {
  const requests = known.get(client) ?? requestsAmong(client);
  known.set(client, requests);
  return requests;
}

function requestsAmong(client: readonly Operation[]): Request[] {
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

/**
 * One application for each attempt that did not fail. The first one stands for the request, and lasts from the earliest
 * attempt to the first acknowledgement. If those are two attempts, they exchange their outcomes.
 */
export function applicationsOf({ first, repeats }: Request): Application[] {
  const attempts = [first, ...repeats].filter(({ type }) => type !== "fail");
  const [earliest = first] = attempts;
  const [acknowledged = earliest] = attempts
    .filter(({ type }) => type === "ok")
    .sort((a, b) => a.completeIndex - b.completeIndex);
  return attempts.map((attempt) => ({
    attempt,
    ending: attempt === earliest ? acknowledged : attempt === acknowledged ? earliest : attempt,
  }));
}

/** The longest time from an attempt that may have been applied to an acknowledged repetition of its request. */
export function longestDelayIn(history: History): Nanos {
  let longest = 0;
  for (const { first, repeats } of repeatedIn(history)) {
    const attempts = [first, ...repeats].filter(({ type }) => type !== "fail");
    const [earliest = first, last = earliest] = [attempts[0], attempts.findLast(({ type }) => type === "ok")];
    longest = Math.max(longest, last.invokeTime - earliest.invokeTime);
  }
  return longest;
}

/** The columns that say how an operation ended. */
const ENDING = ["type", "completeNode", "completeIndex", "completeTime", "output", "error"] as const;

/**
 * The history without `repeat`. A request is one operation, from its first attempt that did not fail to its first
 * acknowledgement. A `reading` only adds operations to those. Events keep their indexes, so a witness in this history is
 * one in the original.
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
    const [own, ...further] = applicationsOf(request);
    if (own === undefined) continue;
    if (own.attempt !== first) dropped.add(first);
    kept.set(own.attempt, { first, ending: own.ending });
    for (const { attempt, ending } of further) {
      const isCertain = reading?.get(attempt) === "again" && ending.type === "ok";
      if (reading?.has(attempt)) kept.set(attempt, { first, ending: isCertain ? ending : undefined });
    }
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

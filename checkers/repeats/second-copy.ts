/**
 * A request that is applied twice leaves a second copy of its element. The checkers of collections do not follow two copies
 * through a history, so this looks for a result which shows that the second copy was not there.
 */
import type { Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import type { Further } from "./excuses.ts";
import { applicationsOf } from "./requests.ts";

/**
 * Whether a result speaks against this application as the cause of an anomaly that ends with the event `end`.
 * `requests` has one operation for each request.
 */
export function lacksSecondCopy(
  { request, attempt, ending }: Further,
  requests: readonly Operation[],
  end: number,
): boolean {
  const { f, key, input } = request.first;
  const applications = applicationsOf(request);
  const own = applications[0]?.ending ?? ending;
  if (f === "send")
    return own.type === "ok" && ending.type === "ok" && String(own.output) === String(ending.output);
  if (f !== "add" && f !== "enqueue") return false;
  const results = requests.filter(
    (each) => each.type === "ok" && each.key === key && each.invokeIndex <= end,
  );
  const copiesIn = ({ output }: Operation): number => itemsOf(output).filter((each) => each === input).length;
  const takings = results.filter((each) => each.f === "dequeue" || each.f === "drain");
  const takenBefore = (event: number): number =>
    takings.reduce((sum, each) => sum + (each.invokeIndex < event ? copiesIn(each) : 0), 0);
  const looks = results.filter((each) => each.f !== "dequeue" && Array.isArray(each.output));
  if (looks.some((each) => copiesIn(each) > applications.length)) return true;
  const enqueued = (when: (enqueue: Operation) => boolean): Set<Json> =>
    new Set(requests.filter((each) => each.f === "enqueue" && when(each)).map((each) => each.input));
  const order = orderIn(requests);
  const second = order.filter(({ item }) => item === input)[1];
  const ahead = enqueued((each) => each.type === "ok" && each.completeIndex < attempt.invokeIndex);
  for (const each of order) if (second && !precedes(second, each)) ahead.delete(each.item);
  if (second && order.some(({ item }) => ahead.has(item))) return true;
  // An attempt of unknown outcome may be applied at any later time.
  if (ending.type !== "ok") return false;
  const since = Math.max(own.completeIndex, ending.completeIndex);
  const behind = enqueued((each) => each.invokeIndex > since);
  if (second && order.some((each) => behind.has(each.item) && precedes(each, second))) return true;
  const misses = (each: Operation): boolean => {
    const taken = takenBefore(each.completeIndex);
    if (each.f === "dequeue") return taken < 2 && each.output === null;
    return taken + (each.f === "drain" ? 0 : copiesIn(each)) < 2;
  };
  return [...takings, ...looks].some(
    (each) => each.invokeIndex > since && each.completeIndex < end && misses(each),
  );
}

interface Taken {
  readonly item: Json;
  readonly by: Operation;
  readonly position: number;
}

/** What has left a queue, by invocation. */
function orderIn(requests: readonly Operation[]): Taken[] {
  return requests
    .filter(({ type, f }) => type === "ok" && (f === "dequeue" || f === "drain"))
    .flatMap((by) => itemsOf(by.output).map((item, position) => ({ item, by, position })));
}

function precedes(one: Taken, other: Taken): boolean {
  return one.by === other.by ? one.position < other.position : one.by.completeIndex < other.by.invokeIndex;
}

function itemsOf(output: Json | undefined): readonly Json[] {
  return output === undefined ? [] : Array.isArray(output) ? output : [output];
}

/**
 * Which operations are requests that the store should answer at once. Every latency and throughput counts only those, so
 * that none of them measures the workload instead of the store. A share of successes also counts the waits that the store
 * has accepted. Stored runs are measured too, so the history alone decides. A user's function may have the name of a
 * built-in one, so its fields have to match as well.
 */
import type { Operation } from "../history/history.ts";
import type { Nanos } from "../history/op.ts";
import { classify } from "../result/error-kinds.ts";

/** How the error begins with which a client leaves the queue for a lock or for leadership. */
export const GAVE_UP = "gave up waiting";

/** The function in which the holder of a lock pauses. */
export const PAUSING = "increment";

/** The built-in workloads that have operations which `isWait` accepts, by the kind of their client. */
export const WAITING_WORKLOADS: { readonly [client: string]: readonly string[] } = {
  etcd: ["kv", "watch", "mirror", "lock", "election", "registry", "quiet", "config"],
  watch: ["watch"],
};

/** With these errors, a built-in client says that it had nothing to ask, or has withdrawn its request as planned. */
const UNASKED =
  /^(?:not (?:holding (?:the lock|an element)|leading|registered)$|already holding the lock$|no (?:(?:watch|transaction) is open|key to watch)$|there is no (?:such write to repeat|backup \d+)$|backup \d+ was not restored$|not sent: .* has made nothing|cancelled by the client$|UNIMPLEMENTED: only gRPC )/;

/** With these errors, the store says what its data are: a lease is gone, a revision is compacted, or a lock is taken. */
const ABOUT_DATA =
  /^(?:NOT_FOUND|ALREADY_EXISTS|OUT_OF_RANGE|FAILED_PRECONDITION: etcdserver: \w+ (?:is not granted|already exists)|the lock is taken|there was a row already|not enough money|the queue is empty)\b/;

/** How the built-in workloads say that another client has won a race. */
const LOST_RACE = /^(?:(?:the|an?) \w+ changed meanwhile|another took the element first)\b/;
/** How other stores say so. */
const CONFLICT = /^ABORTED\b|\b(?:conflict|deadlock|could not serialize)\b/i;

/** A wait that the store has failed is a request after all, since the store should have accepted it at once. */
export function isRequest(operation: Operation): boolean {
  return !isWait(operation) && !isUnasked(operation.error ?? "");
}

export function isUnasked(error: string): boolean {
  return UNASKED.test(error);
}

/** Whether it has ended as planned, after a time that the workload or other clients decide, and not the store. */
export function isWait({ f, type, input, output, error }: Operation): boolean {
  if (type !== "ok") return type === "fail" && error?.startsWith(GAVE_UP) === true;
  switch (f) {
    case "watch":
    case "follow":
      return hasFields(input, "lifetime");
    // It reads the client's own cache.
    case "look":
      return input === null && hasFields(output, "revision", "entries");
    case "acquire":
    case "campaign":
      return hasFields(output, "ttl", "renewed");
    // These three always poll, with pauses.
    case "replay":
    case "notify":
    case "handover":
      return hasFields(output, "served", "reads");
    // It polls only if its watch lags behind its node.
    case "poll":
      return Object(output).watch?.reads > 0;
    default:
      return false;
  }
}

/** Whether it is a wait that the store could have failed. A read of the client's own cache is not. */
export function isAcceptedWait(operation: Operation): boolean {
  return operation.f !== "look" && isWait(operation);
}

/**
 * The failed waits that a percentile leaves out. An accepted wait has no latency, so with all failed waits, a few failures
 * among many waits would outnumber the timed requests. The failures that remain have the share that they have of `all`.
 */
export function surplusFailures<Item extends { readonly f: string }>(
  all: readonly Item[],
  isAccepted: (each: Item) => boolean,
  hasFailed: (each: Item) => boolean,
): ReadonlySet<Item> {
  const accepted = all.filter(isAccepted);
  const kinds = new Set(accepted.map(({ f }) => f));
  const failed = all.filter((each) => kinds.has(each.f) && !isAccepted(each) && hasFailed(each));
  const kept = 1 - accepted.length / (all.length - failed.length);
  return new Set(failed.filter((_, i) => Math.ceil((i + 1) * kept) === Math.ceil(i * kept)));
}

/** The operations that a percentile of the latency counts. */
export function timedAmong(operations: readonly Operation[]): Operation[] {
  const asked = operations.filter((each) => isRequest(each) || isAcceptedWait(each));
  const surplus = surplusFailures(asked, isWait, (each) => !hasResult(each));
  return asked.filter((each) => !isWait(each) && !surplus.has(each));
}

/** Whether the operation has succeeded, or has an error that is the result of the request, as "no such key" would be. */
export function hasResult({
  type,
  error = "",
}: Pick<Operation, "type"> & { readonly error?: string | undefined }): boolean {
  return type === "ok" || (type === "fail" && (ABOUT_DATA.test(error) || LOST_RACE.test(error)));
}

/** Whether the operation had no effect because it conflicted with that of another client. */
export function hasLostRace({ type, error = "" }: Operation): boolean {
  if (type !== "fail") return false;
  return LOST_RACE.test(error) || CONFLICT.test(error) || classify({ type, error }, true).status === 409;
}

/** For how long the holder of a lock paused between its read and its write. An operation that ended sooner made no pause. */
export function pauseIn(operation: Operation): Nanos {
  if (operation.f !== PAUSING || !hasFields(operation.output, "written")) return 0;
  const { think } = Object(operation.input);
  return think <= operation.completeTime - operation.invokeTime ? think : 0;
}

function hasFields(value: unknown, ...names: readonly string[]): boolean {
  return names.every((name) => name in Object(value));
}

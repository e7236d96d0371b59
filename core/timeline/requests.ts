/** What the errors of operations say about their requests, and the pause that the holder of a lock makes. */
import type { Operation } from "../history/history.ts";
import type { Nanos } from "../history/op.ts";
import { classify } from "../result/error-kinds.ts";

/** How the error begins with which a client leaves the queue for a lock or for leadership. */
export const GAVE_UP = "gave up waiting";

/** The function in which the holder of a lock pauses. */
export const PAUSING = "increment";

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

export function isUnasked(error: string): boolean {
  return UNASKED.test(error);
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
  if (operation.f !== PAUSING || !("written" in Object(operation.output))) return 0;
  const { think } = Object(operation.input);
  return think <= operation.completeTime - operation.invokeTime ? think : 0;
}

/**
 * The rule for whether a call of a step has happened: the node that the step means has responded to it.
 *
 * With `on`, a refusal is a response too, and so is passing the call on to a healthy node. A fault may excuse silence.
 * Without `on`, a node must have served the call. A write with an unknown outcome counts, since it may have taken effect.
 */
import type { NodeId, Op } from "../history/op.ts";
import { classify, isResponse, namesDefect } from "../result/error-kinds.ts";

/** The errors of a call that found no process listening. */
const NOT_LISTENING = /\b(?:ECONNREFUSED|no connection|connection refused)\b/;
/** How etcd's API says that a node is out of reach, or cannot serve at the moment. */
const UNAVAILABLE = /^UNAVAILABLE\b/;
/** The errors of a client that has sent nothing, since another client has the session. */
const LACKS_SESSION = /^not (?:holding|leading|registered)\b/;

/** What is known of a call when it has completed. */
export interface Attempt {
  /** The node that it was sent to. */
  readonly asked: NodeId;
  /** The step's `on`. Undefined if any node may serve the call. */
  readonly on: string | undefined;
  /** The node outside of `on` at which the call has ended, if there is one. */
  readonly other: { readonly node: NodeId; readonly isAway: boolean } | undefined;
  /** What a fault has done to the asked node. */
  readonly held: "down" | "paused" | "cut off" | undefined;
  /** Whether the faults were more than the store has to serve under. */
  readonly mayStaySilent: boolean;
  readonly isRead: boolean;
  /** Whether it is a read or a write that no state of the store gives a reason to refuse. */
  readonly isPlain: boolean;
  readonly listens: boolean;
  /** Whether it repeats a call that another node may have been asked first. */
  readonly isRepeat: boolean;
  /** The remedy, if the call's own argument needs more time than the plan's `timeout`. */
  readonly overlong: string | undefined;
}

/** Whether a call certainly had no effect, and for another reason than what it asks. Another attempt may succeed. */
export function isUnserved(outcome: Op, isRepeat: boolean): boolean {
  if (outcome.type !== "fail" || namesDefect(outcome.error)) return false;
  const { error } = outcome;
  if (UNAVAILABLE.test(error) || (isRepeat && LACKS_SESSION.test(error))) return true;
  return !isResponse(outcome) || ["unavailable", "5xx"].includes(classify(outcome, true).kind);
}

/** Why the call does not count. Undefined if it has happened. */
export function whyUnheard(outcome: Op, attempt: Attempt): string | undefined {
  const { asked, on, other, held, isRead } = attempt;
  const { f, node = asked } = outcome;
  const error = "error" in outcome ? outcome.error : undefined;
  if (held === "down" && (error !== undefined || other)) return `${asked} was down during its ${f}`;
  if (other && held === undefined && (other.isAway || on === "leader"))
    return `its ${f} for ${asked} went to ${other.node} (add a wait, so that the client finds ${asked})`;
  if (error === undefined) return undefined;
  if (attempt.overlong !== undefined) return `its ${f} was cut short (${attempt.overlong})`;
  // A write that waits at a paused node is still applied when the node resumes.
  if (held === "paused" && isRead) return `${asked} stayed paused during its ${f}`;
  if (held === undefined && NOT_LISTENING.test(error)) return `${node} did not hear its ${f} (${error})`;
  if (outcome.type === "info" && !isRead) return undefined;
  if (on === undefined)
    return attempt.isPlain || isUnserved(outcome, attempt.isRepeat)
      ? `no node served its ${f} (${error})`
      : undefined;
  // A watch that has failed has heard nothing.
  const isSilent = attempt.listens || !(isResponse(outcome) || namesDefect(error));
  return isSilent && held === undefined && !attempt.mayStaySilent
    ? `${node} did not respond to its ${f} (${error})`
    : undefined;
}

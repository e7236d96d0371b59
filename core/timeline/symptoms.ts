/** What the error of a request says about service. A history has only the error's text. */
import { namesAssertion } from "../result/assertions/thrown.ts";
import { classify, isResponse, namesDefect } from "../result/error-kinds.ts";

/**
 * Why a request counts as not served.
 *
 * - `"held"`: it succeeded, but only after it had hung.
 * - `"silent"`: it got no response, or no connection.
 * - `"unavailable"`: the node responded that it cannot serve, or left the outcome unknown.
 * - `"unclear"`: it failed with an error that may be about the node or about the request.
 * - `"refused"`: it failed with an error that is usually about the request, such as a conflict or a missing permission.
 */
export type Symptom = "held" | "silent" | "unavailable" | "unclear" | "refused";

const OF_CLIENT = /^(?:cancelled by the client|the client was closed|not sent: .* has made nothing)/;
const QUOTA = /\bspace exceeded\b|\bNOSPACE\b|\b(?:disk|storage) quota exceeded\b/i;
const NO_SPACE = /space exceeded|no space|NOSPACE|ENOSPC|disk (?:is )?full|\bOOM\b/i;
const NO_CONNECTION = /\bconnection (?:refused|lost|reset)\b/i;
const UNAVAILABLE =
  /^(?:CANCELLED|RESOURCE_EXHAUSTED|DATA_LOSS)\b|\b(?:unavailable|no leader|not (?:the )?leader|no quorum|read-?only|CLUSTERDOWN)\b/i;
const REFUSED =
  /^(?:INVALID_ARGUMENT|NOT_FOUND|ALREADY_EXISTS|PERMISSION_DENIED|FAILED_PRECONDITION|ABORTED|OUT_OF_RANGE|UNAUTHENTICATED)\b|\b(?:conflict|deadlock|denied|forbidden|unauthorized|could not serialize)\b/i;
/** How Faultline's own clients of locks and elections say that the store has shown them another holder. */
const HELD_BY_ANOTHER = /^(?:gave up waiting behind |the lock is taken)/;

/** Undefined if the error is the client's own, and so says nothing about the system. */
export function symptomOf(type: "fail" | "info", error: string): Symptom | undefined {
  if (namesDefect(error) || namesAssertion(error) || OF_CLIENT.test(error)) return undefined;
  const { kind, status } = classify({ type, error }, true);
  if (status !== undefined) return kind === "refusal" ? "refused" : "unavailable";
  if (!isResponse({ type, error }) || NO_CONNECTION.test(error)) return "silent";
  if (UNAVAILABLE.test(error) || lacksSpace(error)) return "unavailable";
  if (REFUSED.test(error) || HELD_BY_ANOTHER.test(error)) return "refused";
  return type === "info" ? "unavailable" : "unclear";
}

/** Whether the symptom shows by itself that a node did not serve. */
export function isPlain(symptom: Symptom): boolean {
  return symptom !== "unclear" && symptom !== "refused";
}

/** Whether the error says that the store is full. */
export function lacksSpace(error: string): boolean {
  return NO_SPACE.test(error);
}

export function exceedsQuota(error: string): boolean {
  return QUOTA.test(error);
}

/** After such a fault, a store that stays full has failed to recover. */
export function takesSpace({ fault }: { readonly fault: string }): boolean {
  return /^(?:quota|disk-)/.test(fault);
}

/** What broke, where requests and responses say more of that than the checker does. */
import { meaning } from "../../../reports/explain/glossary.ts";
import type { Violation } from "../../../reports/explain/violation.ts";
import { deletedAfter } from "./revisions.ts";
import { doubt } from "./value-origin.ts";

export interface Finding {
  readonly what: string;
  /** What had been promised instead: a sentence. */
  readonly promise: string;
  /** Its name in the literature, if the checker's does not fit. */
  readonly known?: string;
  readonly isByClient?: boolean;
}

/** The headline for a finding; `name` is that of the anomaly by which it was seen. */
export function findingWords({ what, known, isByClient }: Finding, name: string): string {
  return `${isByClient ? "A client, not the store, broke a promise" : "A promise was broken"}: ${what} (${known ?? `seen as: ${name}`}).`;
}

export const CLIENTS_PROMISE =
  "A client makes the request that it was asked to, no weaker one, and a write once only; it reports what it was answered to that very request, and says so if it does not know.";

/** `errors` are those of writes that were reported as failed, and took effect. */
export function byErrors(errors: readonly string[]): Finding | undefined {
  if (errors.every((error) => doubt(error).length === 0)) return undefined;
  return {
    what: "a client reported a write as failed for good, though it could not know that, and the write took effect",
    promise: CLIENTS_PROMISE,
    isByClient: true,
  };
}

export function byResponses(violation: Violation): Finding | undefined {
  const { anomaly } = violation;
  if (
    anomaly.name === "lost update" &&
    anomaly.guarantee === "transaction guards" &&
    violation.verdict.checker === "etcd"
  )
    return {
      what: "a transaction was told that its conditions held although one of them did not",
      promise: "The conditions of a transaction are judged as they were sent, by the state right before it.",
      known: "guard that should have failed",
    };
  if (deletedAfter(violation) !== undefined)
    return {
      what: "a client that asked for an old state of the store was shown another",
      promise: "A read at a revision shows what was there at that revision, whatever came after it.",
      known: "wrong revision read",
    };
  if (anomaly.name === "lock without ownership")
    return {
      what: meaning(anomaly.name)?.what ?? anomaly.name,
      promise:
        "A lock is given only to a client whose key is the first in its queue: nothing else keeps others out.",
      known: anomaly.name,
    };
  return undefined;
}

/** A history has only the text of an error. Where a checker lets an error pass because of that text, it says so. */

import type { Verdict } from "../../core/checker.ts";
import { gaveUp } from "../coordination/overdue-holders.ts";

/** What to do about an error that may mean an outage or a refusal. */
const CLARIFY_ERROR =
  "if the error means an outage, begin its text with UNAVAILABLE; if it is a normal response, let the client return a value instead of throwing";

/** What to do about an error that may be a refusal or an outage. A user cannot change the errors of the built-in clients. */
export function remedyForUnclear(error: string): string {
  return gaveUp({ error })
    ? "raise workloadOptions.patienceMs, so that a waiting client has time to see who holds the lock"
    : CLARIFY_ERROR;
}

export interface Excused {
  readonly f: string;
  readonly node?: string | undefined;
  readonly error?: string | undefined;
}

/** Adds each function to what `verdict` has not compared, with its first error. */
export function excusing(verdict: Verdict, why: string, excused: readonly Excused[]): Verdict {
  const first = new Map(excused.toReversed().map((each) => [each.f, each]));
  const omissions = [...first.values()].map(({ f, node, error = "" }) => ({
    what: `errors of ${f}`,
    why,
    detail: `${node === undefined ? "" : `${node}: `}${error.split("\n", 1)[0]}`,
  }));
  return first.size === 0
    ? verdict
    : { ...verdict, notCompared: [...(verdict.notCompared ?? []), ...omissions] };
}

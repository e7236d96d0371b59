/** Work after a verdict only explains it, so a failure there must change neither the verdict nor the exit code. */
import { attempt } from "../../core/attempt.ts";

let warning = (sentence: string): void => process.emitWarning(sentence);

/** Sends the warnings of `bestEffort` to `warn` instead of Node's warnings. */
export function reportOmissionsTo(warn: (sentence: string) => void): void {
  warning = warn;
}

export function reportOmission(sentence: string): void {
  warning(sentence);
}

/** The result of `make`; if that throws or rejects, undefined, after a warning that names `what`. */
export function bestEffort<T>(what: string, make: () => Promise<T>): Promise<T | undefined>;
export function bestEffort<T>(what: string, make: () => T): T | undefined;
export function bestEffort(what: string, make: () => unknown): unknown {
  return attempt(what, make, reportOmission);
}

/** Describes an error and its cause in one line. */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause === undefined ? error.message : `${error.message}: ${reasonOf(error.cause)}`;
}

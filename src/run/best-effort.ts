/** What follows a verdict only explains it, so its failure costs neither the verdict nor the exit code. */
import { attempt } from "../../reports/attempt.ts";
import { warn } from "../cli/terminal.ts";

/** The result of `make`; if that throws or rejects, undefined, after a warning that names `what`. */
export function bestEffort<T>(what: string, make: () => Promise<T>): Promise<T | undefined>;
export function bestEffort<T>(what: string, make: () => T): T | undefined;
export function bestEffort(what: string, make: () => unknown): unknown {
  return attempt(what, make, warn);
}

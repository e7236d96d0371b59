/** The scope of a verdict, ready to print. */
import type { Scope } from "../../../core/scope.ts";
import { scopeText } from "../../campaign/output/scope.ts";
import { isVerbose, VERBOSE } from "./output.ts";
import { painted } from "./terminal.ts";

/** The lines under a verdict: the most important ones, or all with --verbose. `rest` names where everything is. */
export function scopeLines(scope: Partial<Scope>, rest = VERBOSE, isTight = false): string[] {
  return scopeText(scope, { isVerbose: isVerbose(), rest, isTight }).map(painted);
}

/** For a command that has printed what it checked in its own words. */
export function omissionsText(scope: Scope | undefined): string {
  return scopeLines({ ...scope, checked: [] })
    .map((line) => `  ${line}\n`)
    .join("");
}

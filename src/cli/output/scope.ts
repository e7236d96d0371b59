/** The scope of a verdict on a terminal. */
import type { Scope } from "../../../core/scope.ts";
import { scopeText } from "../../campaign/output/terminal.ts";
import { isVerbose } from "./output.ts";
import { painted } from "./terminal.ts";

/** The lines under a verdict: the most important ones, or all with --verbose. `rest` names where everything is. */
export function scopeLines(scope: Partial<Scope>, rest: string, indent?: number, rows?: number): string[] {
  return scopeText(scope, isVerbose(), rest, indent, rows).map(painted);
}

/** For a command that has printed what it checked in its own words. */
export function omissionsText(scope: Scope | undefined, rest: string): string {
  return scopeLines({ ...scope, checked: [] }, rest)
    .map((line) => `  ${line}\n`)
    .join("");
}

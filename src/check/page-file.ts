/** Where the page of a history may be written. */
import { lstatSync, realpathSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { UsageError } from "../../core/usage-error.ts";
import { writeOutput } from "../store/outputs/output-file.ts";
import { writeWhole } from "../store/run-files.ts";

/** Throws UsageError. */
export function requireOtherFile(output: string, flag: string, history: string): void {
  if (resolve(output) === resolve(history))
    throw new UsageError(`${flag}: ${output} is the history itself; name another file`);
}

/**
 * `given` is the flag that named `output`, if any. A link is followed only if the user named it, and if it is not
 * beside the history, which may be untrusted. Throws UsageError.
 */
export function writePage(output: string, page: string, given: string | undefined, history: string): void {
  const flag = given ?? "--page";
  requireOtherFile(output, flag, history);
  try {
    if (given === undefined || isLinkBeside(output, history)) writeWhole(output, page);
    else writeOutput(output, page);
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code ?? String(error);
    throw new UsageError(`${output}: cannot be written (${reason}); name another file with ${flag}`);
  }
}

function isLinkBeside(output: string, history: string): boolean {
  const found = statSync(history, { throwIfNoEntry: false });
  if (found === undefined || !lstatSync(output, { throwIfNoEntry: false })?.isSymbolicLink()) return false;
  const folder = found.isDirectory() ? history : dirname(history);
  // /dev/stdin and /dev/stdout are links beside each other.
  return folder !== "/dev" && realpathSync(folder) === realpathSync(dirname(output));
}

export function pageBeside(history: string): string {
  const found = statSync(history, { throwIfNoEntry: false });
  if (found?.isDirectory()) return join(history, "report.html");
  return found?.isFile() ? `${history}.html` : "report.html";
}

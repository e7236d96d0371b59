/** How the tests of a checkout are kept from the user's working tree: by a mount, or else by noting the files they use. */
import { appendFileSync } from "node:fs";
import { sep } from "node:path";

/** The variable that names the working tree if the checkout is mounted there. */
export const COVERED = "FAULTLINE_COVERED";
/** Otherwise, the variables that name the working tree, and the file that gets a line for each use. */
export const WATCHING = { folder: "FAULTLINE_WATCHED", log: "FAULTLINE_WATCHED_LOG" } as const;

const [folder, log] = [process.env[WATCHING.folder], process.env[WATCHING.log]];
const noted = new Set<string>();

/** Returns `path`, which is a file or a folder of this machine. */
export function used(path: string): string {
  if (folder && log && `${path}${sep}`.startsWith(folder + sep) && !noted.has(path)) {
    noted.add(path);
    appendFileSync(log, `${path}\n`);
  }
  return path;
}

/** Notes each path in an argument, a line of shell code or a list of folders. */
export function usedIn(text: string): void {
  if (!folder) return;
  for (const rest of text.split(folder).slice(1)) used(folder + rest.split(/[\s"':;,]/, 1)[0]);
}

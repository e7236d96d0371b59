/** `STORE/latest`, on machines with and without symbolic links. */
import fs from "node:fs";
import { basename, join, relative, resolve } from "node:path";
import { statsOf } from "../../cluster/files.ts";
import { unlessThrown } from "../../core/attempt.ts";

/** Points it at a run's directory. A file system without any links, such as exFAT, gets none. */
export function linkLatest(store: string, run: string): void {
  const link = join(store, "latest");
  const aside = join(store, `.latest-${basename(run)}`);
  removeLink(aside);
  // The upload of a CI artifact follows links, so a downloaded store has a copy of a run here. It may be the only one.
  if (statsOf(link, fs.lstatSync)?.isDirectory() && fs.existsSync(join(link, "plan.json")))
    succeeds(() => fs.renameSync(link, join(store, `.before-${basename(run)}`)));
  const isMade =
    succeeds(() => fs.symlinkSync(relative(store, run), aside, "dir")) ||
    // Windows allows ordinary users only junctions, whose targets are absolute.
    succeeds(() => fs.symlinkSync(resolve(run), aside, "junction"));
  // The link is replaced atomically, so that a reader never finds it missing. Windows cannot do that.
  if (isMade && succeeds(() => fs.renameSync(aside, link))) return;
  removeLink(link);
  try {
    if (isMade) fs.renameSync(aside, link);
  } catch (error) {
    removeLink(aside);
    // Another run may have made its link in the meantime.
    if (statsOf(link, fs.lstatSync)?.isDirectory()) throw Object.assign(error as Error, { path: link });
  }
}

function succeeds(change: () => void): boolean {
  return unlessThrown(() => change() === undefined, false);
}

/** Throws if a link stays, since it would pass an older run off as the latest. */
function removeLink(path: string): void {
  try {
    if (fs.lstatSync(path).isSymbolicLink()) fs.unlinkSync(path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
  }
}

/** Faults of disks and power reach only a node's volumes. This finds the files that a node has written elsewhere. */
import fs from "node:fs/promises";
import { join, posix } from "node:path";
import type Docker from "dockerode";
import type { Omission } from "../../../core/scope.ts";

/** The files of the daemon and of Faultline, and the usual names of logs, locks and caches. */
const NO_DATA =
  /^\/(dev|proc|sys|etc|run|var\/(run|log|cache)|\.faultline[^/]*)(\/|$)|^\/tmp$|\.(pid|sock|lock)$|\/(__pycache__|\.cache|\.npm|node-compile-cache|hsperfdata_[^/]*)(\/|$)/;
const DELETED = 2;
const SHOWN = 3;

/**
 * Call it before the container starts. The returned function says what the faults have missed since then. `spared` are
 * the mount points that take no faults: shared volumes and tmpfs. The daemon does not list their changes.
 */
export async function watchOutsideWrites(
  node: string,
  container: Docker.Container,
  disk: string,
  mountPoints: readonly string[],
  spared: readonly string[],
): Promise<(isStore: boolean) => Promise<Omission[]>> {
  const known = new Set([...mountPoints, ...spared, ...(await changedIn(container))]);
  const initial = await listingOf(disk);
  return async (isStore) => {
    const files = (await changedIn(container)).filter((path) => !known.has(path) && !NO_DATA.test(path));
    const hasReached = (await listingOf(disk)) !== initial;
    const folders = hasReached ? [] : spared.filter((path) => !NO_DATA.test(path));
    if (files.length + folders.length === 0) return [];
    const detail =
      files.length > 0
        ? `${node} wrote ${files.slice(0, SHOWN).join(", ")} outside its volumes`
        : `${node} may have written to ${folders.slice(0, SHOWN).join(", ")} (shared, or tmpfs) outside its own volumes`;
    const omission = {
      what: `faults of disks and power on some files of ${node}`,
      why: "these faults reach only volumes that no other container shares",
      detail,
      remedy: "Set `image.dataDirectory` to the folder of the data, or give that folder a volume of its own.",
    };
    // A service of an application may have only temporary files, so it can pass.
    if (hasReached || !isStore) return [omission];
    const remark = `${detail} and nothing inside them, so faults of disks and power missed its data`;
    return [{ ...omission, remark, isRequired: true }];
  };
}

/** The daemon also lists each folder above a change, which is left out here. */
async function changedIn(container: Docker.Container): Promise<string[]> {
  const changes: readonly { Path: string; Kind: number }[] = (await container.changes()) ?? [];
  const folders = new Set(changes.map(({ Path }) => posix.dirname(Path)));
  return changes.flatMap(({ Path, Kind }) => (Kind === DELETED || folders.has(Path) ? [] : Path));
}

/** The files that have data, with their sizes and times. */
async function listingOf(path: string): Promise<string> {
  try {
    const stats = await fs.lstat(path);
    if (!stats.isDirectory()) return stats.size === 0 ? "" : `${path} ${stats.size} ${stats.mtimeMs}\n`;
    let listing = "";
    for (const name of (await fs.readdir(path)).sort()) listing += await listingOf(join(path, name));
    return listing;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    // A running node may remove a file at any moment.
    if (code === "ENOENT" || code === "ENOTDIR") return "";
    throw error;
  }
}

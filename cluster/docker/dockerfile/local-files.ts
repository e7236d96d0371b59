/** Files of this machine as entries of an image: a build's context, a mount, and what stands in for a build's output. */
import fs from "node:fs";
import { basename, dirname, join } from "node:path";
import { allows, isFile, namesIn, slashed, statsOf, targetOf } from "../../files.ts";
import { folderOf, type ImageEntry, type ImageFolder, mapEntries } from "../../services/image/tree.ts";
import { storedIn } from "../../services/start/stores.ts";

type Filter = (path: string) => boolean;

/** The files that mark a Python environment and a cache, such as Cargo's. */
const MARKS = ["pyvenv.cfg", "CACHEDIR.TAG"];

/** Without the paths that `isIgnored`, and without Faultline's stored runs, which differ each time. */
export function localEntry(path: string, isIgnored: Filter = () => false): ImageEntry | undefined {
  const stored = new Set<string>();
  const read = (file: string, isWithinInstalled: boolean): ImageEntry | undefined => {
    const name = basename(file);
    const follows = file === path || name === "node_modules";
    const stats = statsOf(file, follows ? fs.statSync : fs.lstatSync);
    if (stats === undefined) return undefined;
    if (stats.isSymbolicLink()) return { kind: "symlink", target: slashed(targetOf(file) ?? "") };
    // Docker gives this mode to all files from Windows.
    const mode = process.platform === "win32" ? 0o755 : stats.mode & 0o777;
    if (stats.isFile()) return { kind: "file", mode, source: file };
    if (!stats.isDirectory()) return undefined;
    const isInstalled =
      isWithinInstalled ||
      /^(node_modules|\.git)$/.test(name) ||
      MARKS.some((mark) => isFile(join(file, mark)));
    if (!isInstalled && file !== path)
      for (const each of storedIn(dirname(file), name, Number(name === "store")))
        stored.add(join(dirname(file), each));
    const list = (): (readonly [string, ImageEntry])[] =>
      namesIn(file)
        .sort()
        .flatMap((inner) => {
          const at = join(file, inner);
          const entry = isIgnored(at) ? undefined : read(at, isInstalled);
          return entry === undefined || stored.has(at) ? [] : [[inner, entry] as const];
        });
    return { ...folderOf(list, mode), installed: isInstalled ? file : undefined };
  };
  return read(path, false);
}

/** The folder with those entries of its counterpart `local` that it lacks and that `isWanted`, at any depth. */
export function withLocal(folder: ImageFolder, local: string, isWanted: Filter): ImageFolder {
  const own = mapEntries(folder, (entry, name) =>
    entry.kind === "directory" && !entry.installed ? withLocal(entry, join(local, name), isWanted) : entry,
  );
  const added = (name: string): (readonly [string, ImageEntry])[] => {
    const old = folder.entries().get(name);
    const isLacking = old === undefined || (old.kind === "directory" && old.entries().size === 0);
    const entry = isLacking && isWanted(join(local, name)) ? localEntry(join(local, name)) : undefined;
    return entry === undefined ? [] : [[name, entry]];
  };
  return folderOf(() => [...own.entries(), ...namesIn(local).sort().flatMap(added)], folder.mode);
}

export function isPackages(path: string): boolean {
  return basename(path) === "node_modules" || isFile(join(path, "pyvenv.cfg"));
}

/** Whether it is a program or a module, or a folder with one. A developer's data and settings are neither. */
export function hasCode(path: string): boolean {
  const stats = statsOf(path, fs.lstatSync);
  if (stats?.isDirectory()) return namesIn(path).some((name) => hasCode(join(path, name)));
  const isProgram = process.platform !== "win32" && !basename(path).includes(".") && allows(path, "X_OK");
  return isProgram || /\.([cm]?[jt]s|py|jar|class|dll|wasm|node)$/.test(path);
}

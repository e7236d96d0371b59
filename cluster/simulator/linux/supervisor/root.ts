/** The files that a sandbox sees: the host's, read-only, and its own, in memory. */

import fs from "node:fs";
import { unlessThrown } from "../../../../core/attempt.ts";
import type { Project } from "../../../services/start/project.ts";
import { longs } from "../kernel/abi.ts";
import { type Argument, DISK, MachineError, TEMPORARY } from "../kernel/machine.ts";
import type { CallName } from "../kernel/numbers.ts";
import { addImage, additionsOf } from "./image.ts";

/** Makes a call in the sandbox's first process. Throws MachineError. */
export type Perform = (name: CallName, ...args: Argument[]) => number;

const [READ_ONLY, NO_SETUID, NO_DEVICES, NO_EXEC, BIND, RECURSIVE, PRIVATE] = [
  1, 2, 4, 8, 0x1000, 0x4000, 0x4_0000,
];
const [AT_RECURSIVE, MNT_DETACH] = [0x8000, 2];
/** Where the new root is put together. */
const NEW = "/sys";
const OWN = ["/dev", "/proc", "/sys", DISK];
const DEVICES = ["null", "zero", "full", "random", "urandom"];
const LINKS = { fd: "", stdin: "/0", stdout: "/1", stderr: "/2" };
const S_IFCHR = 0o2_0000;

/** A project, and the node's directory, which shows the same files. */
export type ProjectView = Project & { readonly directory: string };

/** `outside` is the path under which the tracer reaches the sandbox's root. */
export function mountRoot(perform: Perform, outside: string, project?: ProjectView): void {
  const at = (path: string): string => outside + NEW + path;
  const restrict = (path: string, flags: number): number =>
    perform("mount_setattr", 0, path, AT_RECURSIVE, longs(flags, 0, PRIVATE, 0), 32);
  const bind = (path: string, isDirectory: boolean, source = path): void => {
    if (isDirectory) perform("mkdir", NEW + path, 0o755);
    else fs.writeFileSync(at(path), "");
    perform("mount", source, NEW + path, 0, BIND | RECURSIVE);
  };
  restrict("/", READ_ONLY | NO_SETUID);
  perform("mount", "root", NEW, "tmpfs", 0, "size=2g,mode=755");
  for (const path of [...OWN, "/dev/shm", "/dev/.layers"]) perform("mkdir", NEW + path, 0o755);
  perform("mount", "disk", NEW + DISK, "tmpfs", 0, "size=4g,mode=755");
  perform("mount", "proc", `${NEW}/proc`, "proc", READ_ONLY | NO_SETUID | NO_DEVICES | NO_EXEC);
  for (const name of DEVICES) bind(`/dev/${name}`, false);
  for (const [name, target] of Object.entries(LINKS))
    fs.symlinkSync(`/proc/self/fd${target}`, at(`/dev/${name}`));
  const additions = project?.image && additionsOf(project.image, [project.folder, "/root"]);
  for (const entry of fs.readdirSync("/", { withFileTypes: true })) {
    const path = `/${entry.name}`;
    if (OWN.includes(path) || additions?.get("/")?.has(entry.name)) continue;
    if (entry.isSymbolicLink()) fs.symlinkSync(fs.readlinkSync(path), at(path));
    else {
      bind(path, entry.isDirectory());
      restrict(NEW + path, NO_DEVICES);
    }
  }
  let layers = 0;
  /** Returns false if Linux refuses, as it does for a directory with mounts in it. */
  const overlay = (path: string, hidden: readonly string[] = [], lower = path): boolean => {
    const layer = `${NEW}/dev/.layers/${layers++}`;
    for (const each of ["", "/upper", "/work"]) perform("mkdir", layer + each, 0o755);
    // A path may hold the characters that separate options.
    perform("symlink", lower, `${layer}/lower`);
    const options = `lowerdir=${layer}/lower,upperdir=${layer}/upper,workdir=${layer}/work,userxattr`;
    try {
      for (const folder of new Set(hidden.flatMap(foldersAbove)))
        perform("mkdir", `${layer}/upper/${folder}`, 0o755);
      for (const entry of hidden) perform("mknod", `${layer}/upper/${entry}`, S_IFCHR, 0);
      perform("mount", "layer", NEW + path, "overlay", NO_DEVICES, options);
      return true;
    } catch (error) {
      if (error instanceof MachineError) return false;
      throw error;
    }
  };
  /** Where a mount rules out one overlay, each folder gets its own. The files beside them stay read-only. */
  const overlayEntries = (path: string, hidden: readonly string[]): void => {
    perform("mount", "entries", NEW + path, "tmpfs", NO_DEVICES, "size=2g");
    for (const entry of unlessThrown(() => fs.readdirSync(path, { withFileTypes: true }), [])) {
      if (hidden.includes(entry.name)) continue;
      const inner = `${path}/${entry.name}`;
      try {
        if (entry.isSymbolicLink()) fs.symlinkSync(fs.readlinkSync(inner), at(inner));
        else if (entry.isFile() || entry.isDirectory()) {
          bind(inner, entry.isDirectory());
          restrict(NEW + inner, NO_DEVICES);
          if (entry.isDirectory()) overlay(inner);
        }
      } catch {
        // Temporary files of other programs come and go.
      }
    }
  };
  const cover = (path: string, hidden: readonly string[]): void => {
    if (!overlay(path, hidden) && fs.existsSync(path)) overlayEntries(path, hidden);
  };
  const share = (installed: string, path: string): void => {
    bind(path, true, installed);
    restrict(NEW + path, NO_DEVICES);
    overlay(path, [], installed);
  };
  if (additions) addImage(additions, { outside: at(""), cover, share });
  for (const path of TEMPORARY) if (!additions?.has(path)) cover(path, []);
  if (project && !additions) {
    const { folder, hidden, directory } = project;
    for (const path of [folder, directory])
      if (!fs.existsSync(at(path))) fs.mkdirSync(at(path), { recursive: true });
    if (overlay(folder, hidden)) perform("mount", NEW + folder, NEW + directory, 0, BIND);
    else {
      // The project's entries are then read-only, within the node's directory.
      for (const entry of fs.readdirSync(folder, { withFileTypes: true })) {
        const [from, to] = [`${folder}/${entry.name}`, `${directory}/${entry.name}`];
        if (entry.isSymbolicLink()) fs.symlinkSync(fs.readlinkSync(from), at(to));
        else if (!hidden.includes(entry.name)) bind(to, entry.isDirectory(), from);
      }
      perform("mount", NEW + directory, NEW + folder, 0, BIND | RECURSIVE);
    }
  }
  perform("chdir", NEW);
  perform("pivot_root", ".", ".");
  perform("umount2", ".", MNT_DETACH);
}

/** The outermost first. */
function foldersAbove(path: string): string[] {
  return Array.from(path.matchAll(/\//g), ({ index }) => path.slice(0, index));
}

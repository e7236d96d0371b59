/** Gives a sandbox the files of a node that has no sandbox: a guest, a model, or a server in lock-step. */
import fs from "node:fs";
import { unlessThrown } from "../../../../core/attempt.ts";
import type { NodeId } from "../../../../core/history/op.ts";
import type { Inode } from "../../../disk/inode.ts";
import { type Vnode, Volume } from "../../files/volume.ts";
import { contentsOf, make } from "../../linux/kernel/disk/copying.ts";
import { resolved, statOf } from "../../linux/kernel/disk/paths.ts";
import type { Machines } from "../../machines.ts";
import { directoryOf } from "../../network/addresses.ts";

const { S_IFREG, S_IFDIR, S_IFLNK } = fs.constants;
const TYPES = { file: S_IFREG, directory: S_IFDIR, symlink: S_IFLNK };

/** Where a command finds the keys of a model, which has no port to ask. */
export const KEYS_FILE = "keys.jsonl";

/** `root` is the sandbox's. `project` is the folder that it shows already. */
export function copyFiles(machines: Machines, node: NodeId, root: string, project?: string): void {
  const directory = directoryOf(node);
  const server = machines.service(node).hooks.directory?.(node);
  if (server !== undefined) return void copyTree(server, root + directory);
  const volume = Volume.of(machines.disk(node).names, directory, []);
  if (project === undefined) fs.mkdirSync(root + directory);
  copyChanges(volume, volume.root, "", root);
  const keys = machines.service(node).hooks.listKeys?.(node);
  if (keys !== undefined) fs.writeFileSync(`${root}${directory}/${KEYS_FILE}`, keys, { flag: "wx" });
}

/** Sockets are left out. */
function copyTree(from: string, to: string): void {
  const stats = fs.lstatSync(from);
  if (stats.isSymbolicLink()) fs.symlinkSync(fs.readlinkSync(from), to);
  if (stats.isFile()) fs.copyFileSync(from, to);
  if (!stats.isDirectory()) return;
  fs.mkdirSync(to, stats.mode);
  for (const entry of fs.readdirSync(from).sort()) copyTree(`${from}/${entry}`, `${to}/${entry}`);
}

/** Repeats what the guests have written and removed. That fails in the folders which a sandbox has read-only. */
function copyChanges(volume: Volume, directory: Vnode, path: string, root: string): void {
  const at = (entry: string): string => root + resolved(root, `${path}/${entry}`, false);
  const entries = volume.names.list(directory.inode.key as string);
  const given = directory.origin?.folder?.entries();
  for (const entry of directory.origin?.seen ?? [])
    if (!entries.includes(entry) && (given?.has(entry) || statOf(`${directory.origin?.path}/${entry}`)))
      unlessThrown(() => fs.rmSync(at(entry), { recursive: true }));
  for (const entry of entries) {
    const node = volume.lookUp(directory, entry);
    if (node === undefined || node.kind === "socket" || node.kind === "device") continue;
    const { kind, mode, target, origin } = node;
    const isUnchanged = origin?.path === `${path}/${entry}` || (kind === "directory" && statOf(at(entry)));
    if (!isUnchanged)
      unlessThrown(() =>
        make(at(entry), { ...contentsOf(contentsIn(volume, node)), mode: TYPES[kind] | mode, target }),
      );
    if (kind === "directory") copyChanges(volume, node, `${path}/${entry}`, root);
  }
}

function contentsIn(volume: Volume, node: Vnode): Inode {
  return node.kind === "file" ? volume.contentsOf(node) : node.inode;
}

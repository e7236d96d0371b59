/**
 * Linux does not pass sync(2) or syncfs(2) on to a FUSE mount, so a power loss takes what only those calls have made
 * durable. The calls leave no trace. So this looks for them in a node's commands, and in the files that those name.
 */
import fs from "node:fs";
import { basename, join, resolve } from "node:path";
import { unlessThrown } from "../../../core/attempt.ts";
import type { Handicap } from "../../../core/result/hindered.ts";
import { sectionsOf } from "../../elf.ts";
import { statsOf } from "../../files.ts";
import { onPath } from "../../installation.ts";
import type { Launch } from "../../services/launch.ts";
import type { Nodes } from "../nodes/nodes.ts";

/** The command sync without files or with -f. With only files, it calls fsync. */
const IN_SHELL =
  /(?:^|[;&|({`]|\b(?:then|do|else|exec|busybox) )[ \t]*(?:\/usr)?(?:\/bin\/)?sync(?:[ \t]*(?:$|[;&|)`]|#|\d?>)|[ \t].*(?<!\S)(?:-f|--file-system)\b)/m;
const IN_SOURCE = /\bos\.sync\(|\bsyncfs\(|(?:exec|spawn|system|run|call)\w*\([[\s]*["'`]sync(?:["'`]| -f)/;
const SHELL = /^(?:ba|da|a|k|z)?sh$/;
/** Larger files, such as those of Node.js and of big servers, are not read. */
const MOST_BYTES = 64 << 20;

const known = new WeakMap<object, boolean>();

/** Set from the first power loss of a node that may rely on such a call. */
export function unseenSyncsOf(nodes: Nodes): Handicap | undefined {
  const loss = nodes.runtime.events.find(({ kind, node }) => {
    if (kind !== "power off") return false;
    const own = nodes.get(node);
    if (!known.has(own)) known.set(own, syncsWholeDisk(nodes.launch(node)));
    return known.get(own);
  });
  return (
    loss && {
      since: loss.time,
      losesData: true,
      reason: `the program of ${loss.node} calls sync or syncfs, which Faultline's disk cannot see on real nodes, so what failed after its power loss does not count; sync each file and directory by name, or run the test in the simulator`,
    }
  );
}

export function syncsWholeDisk({
  commands,
  files,
  project,
}: Pick<Launch, "commands" | "files" | "project">): boolean {
  return commands.some((command) => {
    const isShell = SHELL.test(basename(command[0] ?? ""));
    if (command.some((word) => hasCall(word, isShell))) return true;
    const words = new Set(command.flatMap((word) => [word, ...word.split(/[\s;&|()"']+/)]));
    return [...words].some((word) => {
      const name = join(".", word);
      const content = Object.hasOwn(files, name)
        ? Buffer.from(files[name] ?? "")
        : (read(resolve(project?.folder ?? ".", word)) ??
          (word === command[0] ? read(onPath(word)) : undefined));
      if (content === undefined) return false;
      if (content.toString("latin1", 1, 4) === "ELF") return importsOnlyWholeSyncs(content);
      const text = content.toString();
      return hasCall(text, isShell || /^#!.*sh\b/.test(text));
    });
  });
}

function hasCall(text: string, isShell: boolean): boolean {
  return (isShell && IN_SHELL.test(text.replace(/^\s*#.*/gm, ""))) || IN_SOURCE.test(text);
}

function read(path = ""): Buffer | undefined {
  const stats = statsOf(path);
  return stats?.isFile() && stats.size <= MOST_BYTES ? unlessThrown(() => fs.readFileSync(path)) : undefined;
}

/** Interpreters and databases import every kind of sync, which says nothing about what they call. */
function importsOnlyWholeSyncs(file: Buffer): boolean {
  const table = unlessThrown(() => sectionsOf(file))?.find(({ name }) => name === ".dynstr");
  if (table === undefined) return false;
  const names = file.toString("latin1", table.start, table.start + table.size);
  return /\0sync(?:fs)?\0/.test(names) && !/\0f(?:data)?sync\0/.test(names);
}

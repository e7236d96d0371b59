/** Tells from a node's commands, before they run, whether the node runs a program of Go 1.18 or newer. */
import { closeSync, openSync, readSync } from "node:fs";
import { resolve } from "node:path";
import { unlessThrown } from "../../../../core/attempt.ts";
import { long, textAt } from "../../../elf.ts";
import { isFile } from "../../../files.ts";
import { onPath } from "../../../installation.ts";
import { sourceOf } from "../../../services/image/tree.ts";
import type { Launch } from "../../../services/launch.ts";
import { scriptAt } from "../environment.ts";

/** Offsets in the header of an ELF file, and in that of a section. */
const Elf = { sections: 40, count: 60, names: 62, bytes: 64, start: 24, size: 32 };
const MOST_BYTES_OF_NAMES = 64 * 1024;
/** How these sections begin since Go 1.18: with a new magic number, and with the flag for a version in place. */
const SINCE_1_18: readonly (readonly [string, (start: Buffer) => boolean])[] = [
  [".gopclntab", (start) => /^f[01]ffffff/.test(start.toString("hex"))],
  [".go.buildinfo", (start) => (start.readUInt8(15) & 2) !== 0],
];

/** Every plan asks, so the answers are kept by the commands. */
const known = new Map<string, boolean>();

/** True if a command, or a shell script that it names, names such an executable, or if `init` calls Go's compiler. */
export function runsGo({ commands, init, env, project }: Launch): boolean {
  const key = JSON.stringify([commands, init, project?.folder]);
  const filesIn = (text: string): string[] =>
    [...new Set(text.match(/[\w./@+-]+/g))].flatMap((word) => {
      const folders = word.includes("/") ? [project?.folder ?? "."] : (env.PATH?.split(":") ?? []);
      const paths = folders.map((folder) => resolve(folder, word));
      const files = paths.map((path) => (project?.image && sourceOf(project.image, path)) ?? path);
      return files.find(isFile) ?? (/^[a-z][^/]*$/i.test(word) ? onPath(word) : undefined) ?? [];
    });
  const isGo = (file: string): boolean => unlessThrown(() => hasTablesOfGo(file)) === true;
  const answer =
    known.get(key) ??
    (/\bgo (?:build|install)\b/.test(init.flat().join(" ")) ||
      [...commands.map(([program = ""]) => program), commands.flat().join(" ")].some((text) =>
        filesIn(text).some((file) => isGo(file) || filesIn(scriptAt(file)).some(isGo)),
      ));
  known.set(key, answer);
  return answer;
}

/** Stripping a program leaves its sections and their names. */
function hasTablesOfGo(file: string): boolean {
  const fd = openSync(file, "r");
  const read = (position: number, length: number): Buffer => {
    const bytes = Buffer.alloc(length);
    readSync(fd, bytes, 0, length, position);
    return bytes;
  };
  try {
    const header = read(0, Elf.bytes);
    if (header.toString("latin1", 0, 4) !== "\x7fELF") return false;
    const names = read(long(header, Elf.sections) + Elf.bytes * header.readUInt16LE(Elf.names), Elf.bytes);
    const text = read(long(names, Elf.start), Math.min(long(names, Elf.size), MOST_BYTES_OF_NAMES));
    for (let i = 0; i < header.readUInt16LE(Elf.count); i++) {
      const section = read(long(header, Elf.sections) + Elf.bytes * i, Elf.bytes);
      const name = textAt(text, section.readUInt32LE(0));
      const [, isRecent] = SINCE_1_18.find(([ending]) => name.endsWith(ending)) ?? [];
      if (isRecent?.(read(long(section, Elf.start), 16))) return true;
    }
    return false;
  } finally {
    closeSync(fd);
  }
}

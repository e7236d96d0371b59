/** What lies at an address of a process. */
import { readFileSync } from "node:fs";
import type { Task } from "./machine.ts";

interface Mapping {
  readonly isWritable: boolean;
  readonly isShared: boolean;
  /** Device and inode. */
  readonly file: string;
  readonly path: string;
  /** Of its start within the file. */
  readonly offset: number;
  readonly start: number;
  /** The first address after it. */
  readonly end: number;
}

const PATH_COLUMN = 73;

export function mappingsOf({ proc }: Task): Mapping[] {
  const lines = readFileSync(`${proc}/maps`, "utf8").matchAll(
    /^(\w+)-(\w+) .(.).(.) (\w+) (\S+ \d+) *(.*)$/gm,
  );
  return Array.from(lines, ([, from, to, writing, sharing, offset, file = "", path = ""]) => ({
    isWritable: writing === "w",
    isShared: sharing === "s",
    file,
    path,
    offset: Number(`0x${offset}`),
    start: Number(`0x${from}`),
    end: Number(`0x${to}`),
  }));
}

/** The part of a mapping from that address on. */
export function mappingAt(task: Task, address: number): Mapping | undefined {
  const found = mappingsOf(task).find(({ start, end }) => start <= address && address < end);
  return found && { ...found, start: address, offset: found.offset + (address - found.start) };
}

/**
 * The text of `maps`, as programs read it. Whether Linux has joined two neighbours depends on the past of their pages, and
 * the numbers of files on the host. A longer text would take more calls to read, and so shift the run.
 */
export function steadyMaps(maps: string): string {
  const areas: { from: string; to: string; rights: string; offset: string; path: string }[] = [];
  const shiftOf = ({ from, offset }: { from: string; offset: string }): bigint =>
    BigInt(`0x${offset}`) - BigInt(`0x${from}`);
  for (const line of maps.matchAll(/^(\w+)-(\w+) (\S+) (\w+) \S+ \d+ *(.*)$/gm)) {
    const [, from = "", to = "", rights = "", offset = "", path = ""] = line;
    const [area, last] = [{ from, to, rights, offset, path }, areas.at(-1)];
    const isJoined =
      last?.to === from &&
      last.rights === rights &&
      (path.startsWith("/")
        ? last.path === path && shiftOf(last) === shiftOf(area)
        : [last.path, path].every((each) => each === "" || each === "[heap]"));
    if (isJoined) Object.assign(last, { to, path: path || last.path });
    else areas.push(area);
  }
  const files = [...new Set(areas.map(({ path }) => path))];
  const lines = areas.map(({ from, to, rights, offset, path }) => {
    const file = path.startsWith("/") ? `00:01 ${files.indexOf(path) + 1}` : "00:00 0";
    const head = `${from}-${to} ${rights} ${offset} ${file} `;
    return path === "" ? head : `${head.padEnd(PATH_COLUMN)}${path}`;
  });
  return lines.join("\n");
}

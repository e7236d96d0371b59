/** Turns whatever leads into the user's working tree, by its path or through symbolic links, to the same place in a checkout. */
import fs from "node:fs";
import { homedir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { isInside, plainTextOf, statsOf, targetOf } from "../../cluster/files.ts";
import { upwards } from "../../cluster/services/start/packages.ts";

const MOST_LINKS = 40;
/** What comes before a path in a command, a list of folders or a string of a program, and what a path consists of. */
const BEFORE = String.raw`(?<=^|[\s"'\x60=,:;<>[(]|#!|file://|(?:^|\s)-[A-Za-z])`;
const INSIDE = String.raw`[^\s"'\x60,:;)\]}$]`;
const HOME = String.raw`(?<!["'\x60])~|\$HOME|\$\{HOME\}`;

/** The absolute paths that a text mentions. */
export function pathsIn(text: string): string[] {
  return text.match(new RegExp(`${BEFORE}/${INSIDE}+`, "g")) ?? [];
}

export class Relocation {
  readonly source: string;
  readonly target: string;
  readonly #moves = new Map<string, string>();

  constructor(source: string, target: string) {
    this.source = source;
    this.target = target;
    this.add(source, target);
  }

  /** Adds a further folder that the checkout has its own copy of. */
  add(folder: string, copy: string): void {
    this.#moves.set(folder, copy);
  }

  /** Where the checkout has what an absolute path leads to. Undefined if the path leads elsewhere. */
  path(path: string, links = 0): string | undefined {
    // The folder of the checkouts may lie in the working tree.
    const scratch = dirname(this.target);
    if (links > MOST_LINKS || (isInside(this.source, scratch) && isInside(scratch, path))) return undefined;
    for (const [folder, copy] of this.#moves)
      if (isInside(folder, path)) return join(copy, relative(folder, path));
    for (const start of upwards(resolve(path)).reverse()) {
      const stats = statsOf(start, fs.lstatSync);
      if (stats === undefined) break;
      if (stats.isSymbolicLink())
        return this.path(resolve(dirname(start), targetOf(start) ?? "", relative(start, path)), links + 1);
    }
    return undefined;
  }

  /** Replaces each path of a text that `accepts` agrees to. `before` is the character before the path. */
  text(text: string, accepts = (_path: string, _moved: string, _before: string) => true): string {
    // Only the folders that are known can be told from the words after them if they have a space.
    const known = [...this.#moves.keys()].map(RegExp.escape).join("|");
    const paths = new RegExp(
      `${BEFORE}(?:(?:${known})(?:[/\\\\]${INSIDE}*)?|(${HOME})?/${INSIDE}+)(?!${INSIDE})`,
      "g",
    );
    return text.replace(paths, (written, home: string | undefined, index: number) => {
      if (written.startsWith("//") || (home && isInside(this.source, homedir()))) return written;
      const path = home ? homedir() + written.slice(home.length) : written;
      const moved = this.path(path);
      if (moved === undefined || !accepts(path, moved, text[index - 1] ?? "")) return written;
      return written.endsWith("/") ? `${moved}/` : moved;
    });
  }

  /**
   * Copies installed packages, with their links relocated, and the texts of the files that `hasPaths` chooses. A link to
   * the user's packages would let a build write to them, and would lead on into the working tree.
   */
  async copy(
    from: string,
    to: string,
    hasPaths: (file: string) => boolean,
    signal: AbortSignal,
  ): Promise<void> {
    signal.throwIfAborted();
    fs.mkdirSync(to, { recursive: true });
    for (const entry of await fs.promises.readdir(from, { withFileTypes: true })) {
      const [path, copy] = [join(from, entry.name), join(to, entry.name)];
      if (entry.isDirectory()) await this.copy(path, copy, hasPaths, signal);
      else if (entry.isSymbolicLink()) {
        const end = resolve(from, fs.readlinkSync(path));
        fs.symlinkSync(this.path(end) ?? end, copy, statsOf(path)?.isDirectory() ? "junction" : "file");
      } else if (entry.isFile()) this.copyFile(path, copy, hasPaths(path));
    }
  }

  copyFile(from: string, to: string, hasPaths: boolean): void {
    const text = hasPaths ? plainTextOf(from) : undefined;
    const moved = text && this.text(text);
    if (moved && moved !== text) fs.writeFileSync(to, moved, { mode: fs.statSync(from).mode });
    else {
      fs.copyFileSync(from, to, fs.constants.COPYFILE_FICLONE);
      // Python uses a compiled module as long as its source has the same time.
      if (from.endsWith(".py")) fs.utimesSync(to, new Date(), fs.statSync(from).mtimeMs / 1_000);
    }
  }
}

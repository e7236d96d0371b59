/** A container as a process of this machine, which has no root of its own: its files lie in a folder, and its paths are moved there. */
import fs from "node:fs";
import { delimiter, join, posix } from "node:path";
import { cacheDirectory } from "../../cache-directory.ts";
import { digestOf, stampOf } from "../../digest.ts";
import { namesIn, statsOf } from "../../files.ts";
import { find, type ImageFolder, walk, withEntry, write } from "../../services/image/tree.ts";
import { seenFrom, textOf } from "../../services/start/files.ts";
import { interpreterOf } from "../../services/start/packages.ts";
import type { Container } from "./container.ts";

/** A path in a text, such as the one of `--data=/data/raft`. */
const ABSOLUTE = /(?<=^|[\s=,"'>]|:-)\/(?!\/)[^\s,:;"'$*})]*/g;
/** The name of a variable or a flag whose value is a folder. */
const OF_FOLDER = /(dir|directory|folder)[= ]$|^HOME=$/i;
/** The variable by which shell scripts find the folder, since a node may work in a copy of it. */
const ROOT = "FAULTLINE_ROOT";
const KEPT_UNUSED_MS = 24 * 3_600_000;

export interface Relocated extends Pick<Container, "command" | "env"> {
  /** It stands for the container's root. */
  readonly folder: string;
  /** The paths of the container that a variable, an argument or a shell script names. */
  readonly moved: readonly string[];
}

export function relocated({ files, env, command }: Container): Relocated {
  const moved: string[] = [];
  /** `before` is the name of the variable, or the word before the argument. */
  const move = (text: string, before: string, rootAt: (left: string) => string): string =>
    text.replace(ABSOLUTE, (path, offset: number) => {
      const left = text.slice(0, offset);
      if (!isOwn(files, path) && !OF_FOLDER.test(left || before)) return path;
      moved.push(path);
      return rootAt(left) + path;
    });
  const inScript = (left: string): string => (left.split("'").length % 2 ? `\${${ROOT}}` : `'"$${ROOT}"'`);
  let tree = files;
  for (const [path, entry] of walk(files)) {
    if (entry.kind === "symlink" && entry.target[0] === "/" && isOwn(files, entry.target))
      tree = withEntry(tree, path, {
        ...entry,
        target: posix.relative(posix.dirname(path), entry.target) || ".",
      });
    if (entry.kind !== "file") continue;
    const isScript = (): boolean =>
      path.endsWith(".sh") || /\b(ba|da|a)?sh$/.test(interpreterOf(path)[0] ?? "");
    const script = seenFrom(files, () => (isScript() ? textOf(path) : undefined));
    const text = script?.replace(/^[^#\n].*/gm, (line) => move(line, "", inScript));
    if (text !== script) tree = withEntry(tree, path, { ...entry, source: Buffer.from(text ?? "") });
  }
  const folder = unpacked(tree);
  const { PATH = "", HOME = "/", ...rest } = env;
  // This machine's programs may need the user's home, so it stays unless the image has files in its own.
  const others = { ...rest, ...(namesIn(folder + HOME).length > 0 && { HOME }) };
  const programs = PATH.split(":").flatMap((path) =>
    namesIn(folder + path).length > 0 ? folder + path : [],
  );
  const variables = Object.entries(others).map(([name, value]) => [
    name,
    move(value, `${name}=`, () => folder),
  ]);
  return {
    folder,
    moved,
    command: command.map((word, i) => move(word, `${command[i - 1]}=`, () => folder)),
    env: {
      ...Object.fromEntries(variables),
      ...(programs.length > 0 && { PATH: [...programs, process.env.PATH].join(delimiter) }),
      [ROOT]: folder,
    },
  };
}

/** Whether the path is in a part of the tree that does not come from the base image. */
function isOwn(files: ImageFolder, path: string): boolean {
  const { entry, isOfBase } = find(files, path, false);
  return !isOfBase && !(entry?.kind === "directory" && entry.isOfBase);
}

/** A folder of the cache with these files. Nodes never write to it. */
function unpacked(files: ImageFolder): string {
  const listing = Array.from(walk(files), ([path, entry]) => [
    path,
    entry,
    entry.kind === "file" && typeof entry.source === "string" && stampOf(entry.source),
  ]);
  const all = join(fs.realpathSync(cacheDirectory()), "images");
  const folder = join(all, digestOf(JSON.stringify(listing), 16));
  if (!fs.existsSync(folder)) {
    fs.mkdirSync(all, { recursive: true, mode: 0o700 });
    for (const old of namesIn(all).map((name) => join(all, name)))
      if (Date.now() - Number(statsOf(old)?.mtimeMs) > KEPT_UNUSED_MS)
        fs.rmSync(old, { recursive: true, force: true });
    using draft = fs.mkdtempDisposableSync(`${folder}-`);
    try {
      write(files, join(draft.path, "root"), (installed, to) => fs.symlinkSync(installed, to));
      fs.renameSync(join(draft.path, "root"), folder);
    } catch (error) {
      // Another process may have been faster.
      if (!fs.existsSync(folder)) throw error;
    }
  }
  fs.utimesSync(folder, new Date(), new Date());
  return folder;
}

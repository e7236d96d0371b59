/** The commands of a build that only arrange files, on the tree of an image. */
import { posix } from "node:path";
import { unlessThrown } from "../../../core/attempt.ts";
import {
  contentsOf,
  find,
  type ImageFile,
  type ImageFolder,
  withCopy,
  withEntry,
  withFolder,
  withModes,
} from "../../services/image/tree.ts";

interface Call {
  readonly root: ImageFolder;
  readonly cwd: string;
  /** The letters of its options. */
  readonly options: string;
  readonly operands: readonly string[];
}

/** Returns undefined if the result is not known, as for a file of the base image. */
type FileCommand = (call: Call) => ImageFolder | undefined;
type Change = (root: ImageFolder, path: string) => ImageFolder | undefined;
type ModeChange = (entry: ImageFile | ImageFolder) => number;

const BITS = { u: 0o700, g: 0o070, o: 0o007, a: 0o777, r: 0o444, w: 0o222, x: 0o111 };
const UMASK = 0o022;

/** The paths that a pattern matches, or the path itself if it is none. A shell's patterns leave out `dotFiles`. */
export function matching(root: ImageFolder, pattern: string, dotFiles: boolean): string[] {
  let paths = ["/"];
  for (const part of pattern.split("/").filter(Boolean)) {
    const source = part.replace(
      /\[!|\[|\]|[^\w^-]/g,
      (sign) => ({ "*": ".*", "?": ".", "[!": "[^", "[": "[", "]": "]" })[sign] ?? RegExp.escape(sign),
    );
    const rule = isPattern(part) ? unlessThrown(() => new RegExp(`^${source}$`)) : undefined;
    paths = paths.flatMap((path) => {
      if (rule === undefined) return posix.join(path, part);
      const { entry } = find(root, path);
      return (entry?.kind === "directory" ? [...entry.entries().keys()].sort() : [])
        .filter((name) => rule.test(name) && (dotFiles || name[0] !== "." || part[0] === "."))
        .map((name) => posix.join(path, name));
    });
  }
  return paths.filter((path) => !isPattern(pattern) || find(root, path, false).entry !== undefined);
}

export function isPattern(path: string): boolean {
  return /[*?[]/.test(path);
}

/** Reads a mode such as 755 or u+x,go-w. Undefined if it is neither. */
export function modeChange(text: string): ModeChange | undefined {
  if (/^[0-7]{3,4}$/.test(text)) return () => Number.parseInt(text, 8) & 0o777;
  if (!/^([ugoa]*[-+=][rwxX]*(,|$))+$/.test(text)) return undefined;
  const bitsOf = (letters: string): number =>
    [...letters].reduce((bits, letter) => bits | BITS[letter as keyof typeof BITS], 0);
  return ({ kind, mode: first }) =>
    text.split(",").reduce((mode, clause) => {
      const [who = "", sign, what = ""] = clause.split(/([-+=])/);
      const letters = what.replaceAll("X", kind === "directory" || mode & BITS.x ? "x" : "");
      const bits = bitsOf(letters) & (who === "" ? ~UMASK : bitsOf(who));
      return sign === "-" ? mode & ~bits : (sign === "=" ? mode & ~bitsOf(who || "a") : mode) | bits;
    }, first);
}

/** The tree after a command whose words are expanded but for their patterns. Undefined if it is not imitated. */
export function afterCommand(
  root: ImageFolder,
  cwd: string,
  words: readonly string[],
): ImageFolder | undefined {
  const [name = "", ...rest] = words;
  const [letters, command] = COMMANDS.get(name) ?? [];
  const options = rest.flatMap((word) => (word[0] === "-" ? word.slice(1) : [])).join("");
  if (![...options].every((letter) => letters?.includes(letter))) return undefined;
  return command?.({ root, cwd, options, operands: rest.filter((word) => word[0] !== "-") });
}

/** The tree after `>` or `>>`. */
export function afterWrite(
  root: ImageFolder,
  file: string,
  text: string,
  appends: boolean,
): ImageFolder | undefined {
  const { entry, path } = find(root, file);
  if (entry === undefined ? appends || path.startsWith("/dev/") : entry.kind !== "file") return undefined;
  const old = entry as ImageFile | undefined;
  const source = Buffer.concat([...(appends && old ? [contentsOf(old)] : []), Buffer.from(text)]);
  return withEntry(root, path, { kind: "file", mode: old?.mode ?? 0o644, source });
}

function forEach({ root, cwd, operands }: Call, change: Change): ImageFolder | undefined {
  return operands
    .map((word) => posix.resolve(cwd, word))
    .flatMap((pattern) => {
      const paths = matching(root, pattern, false);
      return paths.length > 0 ? paths : pattern;
    })
    .reduce<ImageFolder | undefined>((tree, path) => tree && change(tree, path), root);
}

/** Where the last operand puts a file: into it, if it is a folder. */
function destinationOf({ root, cwd, operands }: Call, source: string): string {
  const last = operands.at(-1) ?? "";
  const path = posix.resolve(cwd, last);
  const isFolder = find(root, path).entry?.kind === "directory" || last.endsWith("/");
  return isFolder && !/(^|\/)\.$/.test(operands[0] ?? "") ? posix.join(path, posix.basename(source)) : path;
}

function transfer(call: Call, moves: boolean): ImageFolder | undefined {
  return forEach({ ...call, operands: call.operands.slice(0, -1) }, (root, path) => {
    const { entry } = find(root, path, !moves && !/[rRa]/.test(call.options));
    const to = destinationOf(call, path);
    const old = moves || /[ap]/.test(call.options) ? undefined : find(root, to).entry;
    // A file that is overwritten keeps its mode.
    const copy = old?.kind === "file" && entry?.kind === "file" ? { ...entry, mode: old.mode } : entry;
    return copy && withCopy(moves ? withEntry(root, path, undefined) : root, to, copy);
  });
}

const chmod: FileCommand = (call) => {
  const modeOf = modeChange(call.operands[0] ?? "");
  return forEach({ ...call, operands: call.operands.slice(1) }, (root, file) => {
    const { entry, path } = find(root, file);
    if (modeOf === undefined || entry === undefined || entry.kind === "symlink") return undefined;
    return withEntry(
      root,
      path,
      call.options.includes("R") ? withModes(entry, modeOf) : { ...entry, mode: modeOf(entry) },
    );
  });
};

const mkdir: FileCommand = (call) => {
  if (!call.options.includes("m")) return forEach(call, withFolder);
  const root = forEach({ ...call, operands: call.operands.slice(1) }, withFolder);
  return root && chmod({ ...call, root });
};

const ln: FileCommand = (call) => {
  const [target = "", ...rest] = call.operands;
  if (!call.options.includes("s") || rest.length !== 1 || isPattern(target)) return undefined;
  return withEntry(call.root, destinationOf(call, target), { kind: "symlink", target });
};

const remove: Change = (root, path) =>
  find(root, path, false).entry ? withEntry(root, path, undefined) : root;
const touch: Change = (root, path) => (find(root, path).entry ? root : afterWrite(root, path, "", false));

/** Each with the letters of the options that it may have. */
const COMMANDS = new Map<string, readonly [letters: string, command: FileCommand]>([
  ["chmod", ["Rv", chmod]],
  ["cp", ["rRafpv", (call) => transfer(call, false)]],
  ["ln", ["sfv", ln]],
  ["mkdir", ["pvm", mkdir]],
  ["mv", ["fv", (call) => transfer(call, true)]],
  ["rm", ["rRfv", (call) => forEach(call, remove)]],
  ["touch", ["", (call) => forEach(call, touch)]],
]);

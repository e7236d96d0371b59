/** `COPY` and `ADD`, from the build's context or from a stage. */
import { dirname, posix } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import {
  find,
  folderOf,
  type ImageEntry,
  type ImageFolder,
  walk,
  withCopy,
  withModes,
} from "../../services/image/tree.ts";
import { isPattern, matching, modeChange } from "./file-commands.ts";
import { type ImageModel, originOf, type Skipped } from "./image.ts";
import { localEntry } from "./local-files.ts";
import { isListed, mayHoldException, type PathPattern, patternOf } from "./patterns.ts";
import { expanded, type Instruction, substituted, type Variables, wordsOf } from "./syntax.ts";

/** A stage, or the context. */
export type CopySource = Pick<ImageModel, "files" | "origins" | "skipped">;

/** Those that are imitated, or change no contents. */
const FLAGS = ["from", "chmod", "chown", "link", "checksum", "keep-git-dir", "parents", "exclude"];
const REMOTE = /^(\w+:\/\/|git@)/;
const ARCHIVE = /\.(tar(\.\w+)?|t[gx]z|tbz2?)$/;

/** `source` is undefined for an image from elsewhere. Throws UsageError. */
export function copy(
  image: ImageModel,
  source: CopySource | undefined,
  { name, flags, text, list, documents }: Instruction,
  variables: Variables,
): void {
  const unknown = [...flags.keys()].find((flag) => !FLAGS.includes(flag));
  if (unknown !== undefined) throw new UsageError(`${name} --${unknown} is not imitated; do without it`);
  const mode = expanded(flags.get("chmod") ?? "", variables);
  const modeOf = modeChange(mode);
  if (mode !== "" && modeOf === undefined)
    throw new UsageError(`--chmod=${mode} is no mode; write one such as 755`);
  const words = (list ?? wordsOf(text)).map((word) => expanded(word, variables));
  const destination = words.pop() ?? "";
  if (words.length === 0) throw new UsageError(`${name} needs a source and a destination; give both`);
  const to = posix.resolve(image.workdir, destination);
  const isIntoFolder = /(^|\/)\.?$/.test(destination) || find(image.files, to).entry?.kind === "directory";
  const keepsParents = (flags.get("parents") ?? "false") !== "false";
  const excluded = (flags.get("exclude")?.split(",") ?? []).map((word) =>
    patternOf(expanded(word, variables)),
  );
  /** With `--parents`, the path below `base` is kept. */
  const put = (from: string, whole: ImageEntry, base?: string): void => {
    const isFolder = whole.kind === "directory";
    const below = base === undefined ? (isFolder ? "" : posix.basename(from)) : posix.relative(base, from);
    const entry = without(whole, excluded, below);
    if (entry === undefined) return;
    const path = isIntoFolder || base !== undefined ? posix.join(to, below) : to;
    const own = modeOf ? withModes(entry, modeOf) : entry;
    // Of a folder, only the entries are copied.
    image.files = withCopy(image.files, path, own.kind === "directory" ? { ...own, mode: 0o755 } : own);
    if (source !== undefined && from[0] === "/") noteOrigins(image, source, from, path, isFolder);
  };
  image.skipped = [...new Set([...(source?.skipped ?? []), ...image.skipped])];
  for (const word of words) {
    const skip = (why: Skipped["why"]): void => {
      const stage = flags.has("from") ? ` --from=${flags.get("from")}` : "";
      image.skipped = [...image.skipped, { text: `${name}${stage} ${word}`, why }];
    };
    const delimiter = /^<<-?(.*)/.exec(word)?.[1] ?? "";
    const document = documents.get(delimiter);
    if (document !== undefined) {
      const contents = document.isQuoted ? document.text : substituted(document.text, variables);
      put(delimiter, { kind: "file", mode: 0o644, source: Buffer.from(contents) });
    } else if (source === undefined || REMOTE.test(word)) skip("foreign");
    else {
      const pattern = posix.resolve("/", word);
      // In a/./b/c, only the parents after the dot are kept.
      const base = keepsParents ? posix.resolve("/", /^(.*?)\/\.\//.exec(word)?.[1] ?? "") : undefined;
      const paths =
        keepsParents && word.includes("**")
          ? matchingDeeply(source.files, pattern)
          : matching(source.files, pattern, true);
      if (paths.length === 0 && isPattern(word) && source.skipped.length > 0) skip("missing");
      for (const path of paths) {
        if (name === "ADD" && ARCHIVE.test(path))
          throw new UsageError(`ADD would unpack ${word}, which is not imitated; copy its files`);
        // What a stage lacks is the output of a command that was skipped.
        const output = source.skipped.length > 0 ? originOf(source, path) : undefined;
        const entry =
          find(source.files, path).entry ?? (output === undefined ? undefined : localEntry(output));
        if (entry !== undefined) put(path, entry, base);
        else {
          skip("missing");
          if (!isIntoFolder && !keepsParents) noteOrigins(image, source, path, to, true);
        }
      }
    }
  }
}

/** Only with `--parents` does `**` match any number of folders. */
function matchingDeeply(root: ImageFolder, pattern: string): string[] {
  const { rule } = patternOf(pattern);
  const matches = (path: string): boolean => path !== "/" && rule.test(path.slice(1));
  return Array.from(walk(root), ([path]) => path).filter(
    (path) => matches(path) && !matches(posix.dirname(path)),
  );
}

/** What is left of the entry at the relative `path`. Installed packages stay or go as a whole. */
function without(entry: ImageEntry, excluded: readonly PathPattern[], path: string): ImageEntry | undefined {
  const isExcluded = path !== "" && isListed(excluded, path);
  if (excluded.length === 0 || entry.kind !== "directory" || entry.installed)
    return isExcluded ? undefined : entry;
  const rest = folderOf(
    () =>
      [...entry.entries()].flatMap(([name, inner]) => {
        const kept = without(inner, excluded, posix.join(path, name));
        return kept === undefined ? [] : [[name, kept] as const];
      }),
    entry.mode,
  );
  return !isExcluded || (mayHoldException(excluded, path) && rest.entries().size > 0) ? rest : undefined;
}

/** A folder of the image may be filled at once, or entry by entry. */
function noteOrigins(
  image: ImageModel,
  source: CopySource,
  from: string,
  to: string,
  isFolder: boolean,
): void {
  const origins = new Map(image.origins);
  const [local, parent] = [originOf(source, from), posix.dirname(to)];
  if (local !== undefined && isFolder && !origins.has(to)) origins.set(to, local);
  const isBeside = posix.basename(from) === posix.basename(to) && (parent !== "/" || image.workdir === "/");
  if (local !== undefined && isBeside && (!origins.has(parent) || to.endsWith("/package.json")))
    origins.set(parent, dirname(local));
  for (const [path, folder] of source.origins)
    if (path.startsWith(`${from}/`)) origins.set(posix.join(to, path.slice(from.length)), folder);
  image.origins = origins;
}

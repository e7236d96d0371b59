/** `COPY` and `ADD`, from the build's context or from a stage. */
import { dirname, posix } from "node:path";
import { UsageError } from "../../../core/usage-error.ts";
import { find, type ImageEntry, withCopy, withModes } from "../../services/image/tree.ts";
import { isPattern, matching, modeChange } from "./file-commands.ts";
import { type ImageModel, originOf, type Skipped } from "./image.ts";
import { localEntry } from "./local-files.ts";
import { expanded, type Instruction, substituted, type Variables, wordsOf } from "./syntax.ts";

/** A stage, or the context. */
export type CopySource = Pick<ImageModel, "files" | "origins" | "skipped">;

/** Those that are imitated, or change no contents. */
const FLAGS = ["from", "chmod", "chown", "link", "checksum", "keep-git-dir"];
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
  const put = (from: string, entry: ImageEntry): void => {
    const path = isIntoFolder && entry.kind !== "directory" ? posix.join(to, posix.basename(from)) : to;
    const own = modeOf ? withModes(entry, modeOf) : entry;
    // Of a folder, only the entries are copied.
    image.files = withCopy(image.files, path, own.kind === "directory" ? { ...own, mode: 0o755 } : own);
    if (source !== undefined && from[0] === "/")
      noteOrigins(image, source, from, path, entry.kind === "directory");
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
      const paths = matching(source.files, posix.resolve("/", word), true);
      if (paths.length === 0 && isPattern(word) && source.skipped.length > 0) skip("missing");
      for (const path of paths) {
        if (name === "ADD" && ARCHIVE.test(path))
          throw new UsageError(`ADD would unpack ${word}, which is not imitated; copy its files`);
        // What a stage lacks is the output of a command that was skipped.
        const output = source.skipped.length > 0 ? originOf(source, path) : undefined;
        const entry =
          find(source.files, path).entry ?? (output === undefined ? undefined : localEntry(output));
        if (entry !== undefined) put(path, entry);
        else {
          skip("missing");
          if (!isIntoFolder) noteOrigins(image, source, path, to, true);
        }
      }
    }
  }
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

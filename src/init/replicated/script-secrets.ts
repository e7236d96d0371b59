/** Gives all nodes the same copy of what a start script generates once for its cluster, such as a certificate authority. */
import { join, relative } from "node:path";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { join as shellLine } from "shlex";
import tar from "tar-stream";
import { digestOf } from "../../../cluster/digest.ts";
import { isInside } from "../../../cluster/services/start/project.ts";
import { contentOf, type TracedCommand } from "../../../cluster/simulator/linux/script-trace.ts";
import type { Note } from "../application/server.ts";
import type { Event } from "./script-events.ts";

/** The most that the text of a definition gets of a file, or of the files of one command. An argument can hold that too. */
export const MOST_INLINE = 64 * 1024;
const MOST_NAMED = 8;
/** The archive of a copy must not depend on when it was made. */
const DATE = new Date("2020-01-01");

/** The name of a file in the project that holds a larger copy, in Base64. */
export function copyNamed(base64: string): string {
  return `faultline.copy-${digestOf(base64, 8)}.base64`;
}

export function isCopyName(path: string): boolean {
  return /^faultline\.copy-[\w-]+\.base64$/.test(path);
}

/** Whether the files of a random command fit into the text of a definition. */
export function isSmall({ results }: TracedCommand): boolean {
  const files = [...(results?.values() ?? [])];
  return (
    !files.some(({ isLink }) => isLink) &&
    files.reduce((sum, { bytes }) => sum + bytes.length, 0) <= MOST_INLINE
  );
}

/** The events that leave the same files as `generator` has, on the machine of `server`. */
export async function copiesOf(
  generator: TracedCommand,
  server: TracedCommand,
  root: string,
): Promise<Event[]> {
  const { knownAt, results = [] } = generator;
  const step = (...words: string[]): TracedCommand => ({
    ...generator,
    words,
    env: server.env,
    cwd: root,
    input: "",
    reads: new Set(),
    folders: new Set(),
  });
  const folders = { ...generator, words: ["mkdir"] };
  if (!isSmall(generator)) {
    const archive = {
      path: join(root, ".copy.tgz"),
      offset: 0,
      knownAt,
      ...contentOf(await archiveOf(generator, root)),
    };
    return [folders, archive, step("sh", "-c", 'tar -xzpPf "$0" && rm "$0"', ".copy.tgz")];
  }
  const files = [...results].flatMap(([path, { bytes, mode }]): Event[] => [
    { path, offset: 0, knownAt, ...contentOf(bytes) },
    // Some servers refuse a key that others may read.
    ...(mode === 0o644
      ? []
      : [{ ...step("chmod", mode.toString(8), shown(path, root)), writes: new Set([path]) }]),
  ]);
  return [folders, ...files];
}

async function archiveOf({ results }: TracedCommand, root: string): Promise<Buffer> {
  const pack = tar.pack();
  for (const [path, { bytes, mode, isLink }] of results ?? []) {
    const header = { name: shown(path, root), mode, mtime: DATE };
    if (isLink) pack.entry({ ...header, type: "symlink", linkname: bytes.toString() });
    else pack.entry(header, bytes);
  }
  pack.finalize();
  return gzipSync(await buffer(pack));
}

/** `uncopied` are the random commands whose results the nodes share, but that each node has to repeat. */
export function notesOnCopies(
  copied: readonly TracedCommand[],
  uncopied: readonly TracedCommand[],
  root: string,
): Note[] {
  const paths = [...new Set(copied.flatMap(({ results }) => [...(results?.keys() ?? [])]))];
  const names = paths.slice(0, MOST_NAMED).map((path) => shown(path, root));
  const more = paths.length > MOST_NAMED ? ` and ${paths.length - MOST_NAMED} more files` : "";
  const copy = `the definition has a copy of ${names.join(", ")}${more}, so that all nodes agree. Use such keys only in tests; certificates have the simulator's date, and may have expired on real backends`;
  return [
    ...(paths.length > 0 ? [["generated", copy] as const] : []),
    ...uncopied.map(
      ({ words }): Note => [
        "to do",
        `the nodes share the files of ${shellLine([...words])}, which cannot be copied into the definition, so each node generates its own. If they hold a key or an id, run that command once in the project, and remove it from the nodes' init`,
      ],
    ),
  ];
}

function shown(path: string, root: string): string {
  return isInside(root, path) ? relative(root, path) : path;
}

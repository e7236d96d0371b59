/** Gives all nodes the same copy of what a start script generates once for its cluster, such as a certificate authority. */
import { relative } from "node:path";
import { join as shellLine } from "shlex";
import { isInside } from "../../../cluster/services/start/project.ts";
import { contentOf, type TracedCommand } from "../../../cluster/simulator/linux/script-trace.ts";
import type { Note } from "../application/server.ts";
import type { Event } from "./script-events.ts";

const MOST_BYTES = 64 * 1024;

/** Whether the files of a random command fit into a definition. */
export function isCopyable({ results }: TracedCommand): boolean {
  if (results === undefined) return false;
  return [...results.values()].reduce((sum, { bytes }) => sum + bytes.length, 0) <= MOST_BYTES;
}

/** The events that leave the same files as `generator` has, on the machine of `server`. */
export function copiesOf(generator: TracedCommand, server: TracedCommand, root: string): Event[] {
  const chmod = (path: string, mode: number): TracedCommand => ({
    ...generator,
    words: ["chmod", mode.toString(8), shown(path, root)],
    env: server.env,
    cwd: root,
    input: "",
    reads: new Set(),
    writes: new Set([path]),
    folders: new Set(),
  });
  const files = [...(generator.results ?? [])].flatMap(([path, { bytes, mode }]): Event[] => [
    { path, offset: 0, ...contentOf(bytes) },
    // Some servers refuse a key that others may read.
    ...(mode === 0o644 ? [] : [chmod(path, mode)]),
  ]);
  return [{ ...generator, words: ["mkdir"] }, ...files];
}

/** `uncopied` are the random commands whose results the nodes share, but that each node has to repeat. */
export function notesOnCopies(
  copied: readonly TracedCommand[],
  uncopied: readonly TracedCommand[],
  root: string,
): Note[] {
  const paths = new Set(copied.flatMap(({ results }) => [...(results?.keys() ?? [])]));
  const names = [...paths].map((path) => shown(path, root)).join(", ");
  const copy = `the definition has a copy of ${names}, so that all nodes agree. Use such keys only in tests; certificates have the simulator's date, and may have expired on real backends`;
  return [
    ...(paths.size > 0 ? [["generated", copy] as const] : []),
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

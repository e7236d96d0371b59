/** Gives all nodes the same copy of what a start script generates once for its cluster, such as a certificate authority. */
import { relative } from "node:path";
import { join as shellLine } from "shlex";
import { isInside } from "../../../cluster/services/start/project.ts";
import { contentOf, type TracedCommand } from "../../../cluster/simulator/linux/script-trace.ts";
import type { Note } from "../application/server.ts";
import type { Event } from "./script-events.ts";

const MOST_NAMED = 8;

/** The events that leave the same files as `generator` has, on the machine of `server`. */
export function copiesOf(generator: TracedCommand, server: TracedCommand, root: string): Event[] {
  const { knownAt, results = [] } = generator;
  const files = [...results].flatMap(([path, { bytes, mode }]): Event[] => {
    const chmod: TracedCommand = {
      ...generator,
      words: ["chmod", mode.toString(8), shown(path, root)],
      env: server.env,
      cwd: root,
      input: "",
      reads: new Set(),
      writes: new Set([path]),
      folders: new Set(),
    };
    // Some servers refuse a key that others may read.
    return [{ path, offset: 0, knownAt, ...contentOf(bytes) }, ...(mode === 0o644 ? [] : [chmod])];
  });
  return [{ ...generator, words: ["mkdir"] }, ...files];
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

/** Reads an existing application, for `init`: its files, its Compose file, and its server by the reader of its language. */
import { parse } from "yaml";
import { type Part, partOf } from "../../../workloads/openapi/parts.ts";
import { readGo } from "./readers/go.ts";
import { readNode } from "./readers/node.ts";
import { readPython } from "./readers/python.ts";
import type { Note, Reader, Server } from "./server.ts";
import { codeIn, type Tree, treeAt } from "./tree.ts";
import { requireEmpty } from "./unreadable.ts";

export interface Survey extends Tree, Server {
  /** The text of the server's sources. */
  readonly code: string;
  /** The services of the Compose file, as written. */
  readonly containers: readonly Part[];
  readonly notes: Note[];
}

const READERS: readonly Reader[] = [readGo, readPython, readNode];

/** Undefined if the folder has no project. Throws UsageError if it has one that cannot be read. */
export function survey(root: string): Survey | undefined {
  const tree = treeAt(root);
  const found = READERS.flatMap((read) => read(tree) ?? []);
  const reasons = found.filter((each) => typeof each === "string");
  const servers = found.filter((each) => typeof each !== "string");
  const [sure, ...others] = servers.filter(({ isDoubtful }) => !isDoubtful);
  const isMixed =
    reasons.length > 0 || tree.files.some((file) => /\/(go\.mod|pyproject\.toml|manage\.py)$/.test(file));
  const server = sure ?? (isMixed ? undefined : servers[0]);
  if (server === undefined) {
    requireEmpty(tree, reasons[0]);
    return undefined;
  }
  const notes = [...server.notes];
  for (const { language } of others)
    notes.push(["unsure", `there is also a server in ${language}; the one in ${server.language} was taken`]);
  const containers = containersIn(tree, notes);
  return { ...tree, ...server, containers, notes, code: codeIn(tree, server.sources) };
}

function containersIn({ files, text }: Tree, notes: Note[]): Part[] {
  const compose =
    files.find((file) => /(^|\/)(docker-)?compose\.ya?ml$/.test(file)) ??
    files.find((file) => /compose[.-](dev\w*|local|test)\.ya?ml$/.test(file));
  try {
    const document = compose && parse(text(compose), { merge: true, logLevel: "error" });
    return Object.values(partOf(partOf(document).services)).map(partOf);
  } catch {
    notes.push(["to do", `${compose} is not valid YAML, so add its services yourself`]);
    return [];
  }
}

/** Positions, from the code that runs back to the code that was written. */
import { existsSync, readFileSync } from "node:fs";
import { SourceMap, type SourceMapping } from "node:module";
import { posix } from "node:path";
import { unlessThrown } from "../../../../core/attempt.ts";
import { hostPath } from "../../files/host-paths.ts";
import { fileURLToPath, pathToFileURL } from "../paths.ts";
import type { Edited } from "./edited.ts";

interface Mapping {
  readonly map: SourceMap;
  /** What its sources are relative to. */
  readonly base: URL;
}

const MARK = "//# sourceMappingURL=";
/** For each file, the URL of its map, until a stack needs the map itself. */
const mappings = new Map<string, string | Mapping | undefined>();
/** Errors whose stacks are mapped already. */
export const mapped = new WeakSet<object>();

/** For each file, what the loader has made of its JavaScript, last step first. */
const rewritten = new Map<string, readonly Edited[]>();

/** Lines count from 1, and columns from 0. */
export interface SourcePosition {
  readonly file: string;
  readonly line: number;
  readonly column: number;
}

/** `code` is the JavaScript of `file`. */
export function noteSourceMap(file: string, code: string): void {
  const at = code.lastIndexOf(MARK);
  mappings.set(file, at < 0 ? undefined : /^(\S+)\s*$/.exec(code.slice(at + MARK.length))?.[1]);
}

/** The text of the map that was just noted for `file`, if the map is a file of its own. */
export function sourceMapText(file: string): string {
  const location = mappings.get(file);
  return unlessThrown(
    () => (typeof location === "string" ? textAt(new URL(location, pathToFileURL(file))) : ""),
    "",
  );
}

/** Whether a guest has loaded it. */
export function isLoaded(file: string): boolean {
  return mappings.has(file);
}

export function noteEdits(file: string, steps: readonly Edited[]): void {
  rewritten.set(file, steps.toReversed());
}

/** Where the user wrote a position of a file's JavaScript; undefined if a compiler added that code. */
export function writtenAt(position: SourcePosition): SourcePosition | undefined {
  const { file, line, column } = position;
  const mapping = mappingOf(file);
  if (mapping === undefined) return position;
  const entry = mapping.map.findEntry(line - 1, column) as SourceMapping | undefined;
  // The nearest entry may be of an earlier line.
  if (entry?.originalSource === undefined || entry.generatedLine !== line - 1) return undefined;
  const url = new URL(entry.originalSource, mapping.base);
  const source = url.protocol === "file:" ? fileURLToPath(url) : entry.originalSource;
  return { file: source, line: entry.originalLine + 1, column: entry.originalColumn };
}

/** The position in a file's JavaScript of one in the code that runs. */
export function unedited({ file, line, column }: SourcePosition): SourcePosition {
  const steps = rewritten.get(file) ?? [];
  return { file, line, column: steps.reduce((edited, step) => step.sourceColumn(line, edited), column) };
}

/** A frame is "function (file:line:column)" or "file:line:column". */
export function mapFrame(frame: string): string {
  return frame.replace(
    /(?<=^|\(|async )(file:\/\/)?(\/.*):(\d+):(\d+)(?=\)?$)/,
    (_, scheme = "", file, line, column) => {
      const compiled = unedited({ file, line: Number(line), column: column - 1 });
      const written = writtenAt(compiled);
      // Packages rarely include the sources that their maps name.
      const isKnown =
        written !== undefined && (!file.includes("/node_modules/") || existsSync(hostPath(written.file)));
      const at = isKnown ? written : compiled;
      return `${at === compiled ? scheme : ""}${at.file}:${at.line}:${at.column + 1}`;
    },
  );
}

/** For `Error.prepareStackTrace`. */
export function mappedStack(error: Error, sites: readonly NodeJS.CallSite[]): string {
  mapped.add(error);
  return [Error.prototype.toString.call(error), ...sites.map((site) => mapFrame(String(site)))].join(
    "\n    at ",
  );
}

function textAt(url: URL): string {
  return readFileSync(hostPath(fileURLToPath(url)), "utf8");
}

function mappingOf(file: string): Mapping | undefined {
  const known = mappings.get(file);
  if (typeof known !== "string") return known;
  const mapping = read(known, pathToFileURL(file));
  mappings.set(file, mapping);
  return mapping;
}

/** Undefined if the map is missing or malformed, which Node ignores too. */
function read(location: string, file: URL): Mapping | undefined {
  try {
    const inline = /^data:[^,]*;base64,(.*)/.exec(location)?.[1];
    const base = inline === undefined ? new URL(location, file) : file;
    const payload = JSON.parse(String(inline === undefined ? textAt(base) : Buffer.from(inline, "base64")));
    const root: string = payload.sourceRoot ?? "";
    const sources = payload.sources.map((source: string) =>
      root === "" ? source : posix.join(root, source),
    );
    return { map: new SourceMap({ ...payload, sources }), base };
  } catch {
    return undefined;
  }
}

/** Frames of stacks, from the code that runs back to the code that was written. */
import { existsSync, readFileSync } from "node:fs";
import { SourceMap, type SourceMapping } from "node:module";
import { posix } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";

interface Mapping {
  readonly map: SourceMap;
  /** What its sources are relative to. */
  readonly base: URL;
}

const MARK = "//# sourceMappingURL=";
/** By file: the URL of its map, until a stack needs the map itself. */
const mappings = new Map<string, string | Mapping | undefined>();
/** Errors whose stacks are mapped already. */
export const mapped = new WeakSet<object>();

/** `code` is what runs as `file`. */
export function noteSourceMap(file: string, code: string): void {
  const at = code.lastIndexOf(MARK);
  mappings.set(file, at < 0 ? undefined : /^(\S+)\s*$/.exec(code.slice(at + MARK.length))?.[1]);
}

/** A frame is "function (file:line:column)" or "file:line:column". */
export function mapFrame(frame: string): string {
  return frame.replace(
    /(?<=^|\(|async )(?:file:\/\/)?(\/.*):(\d+):(\d+)(?=\)?$)/,
    (place, file, line, column) => {
      const mapping = mappingOf(file);
      const entry = mapping?.map.findEntry(line - 1, column - 1) as SourceMapping | undefined;
      // The nearest entry may be of an earlier line.
      if (entry?.originalSource === undefined || entry.generatedLine !== line - 1) return place;
      const url = new URL(entry.originalSource, mapping?.base);
      const source = url.protocol === "file:" ? fileURLToPath(url) : entry.originalSource;
      // Packages rarely include the sources that their maps name.
      if (file.includes("/node_modules/") && !existsSync(source)) return place;
      return `${source}:${entry.originalLine + 1}:${entry.originalColumn + 1}`;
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
    const payload = JSON.parse(
      String(inline === undefined ? readFileSync(base) : Buffer.from(inline, "base64")),
    );
    const root: string = payload.sourceRoot ?? "";
    const sources = payload.sources.map((source: string) =>
      root === "" ? source : posix.join(root, source),
    );
    return { map: new SourceMap({ ...payload, sources }), base };
  } catch {
    return undefined;
  }
}

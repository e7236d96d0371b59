/** The coverage of a run as V8 writes it, which `c8 report` reads. Its ranges are those of the files as they were written. */
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type { Block, Coverage } from "../../core/cluster/coverage.ts";
import { groupBy } from "../../core/history/group.ts";
import { makeDirectory } from "./run-directory.ts";
import { writeWhole } from "./run-files.ts";

/** Where c8 looks by default. */
const FOLDER = join("coverage", "tmp");

/** Returns the path of the file. c8 adds up all files in the folder, so a run that is repeated replaces its own. */
export function writeCoverage(coverage: Coverage, traceHash: string): string {
  const all = coverage.flatMap(({ blocks, counts }) =>
    blocks.map((block, i) => ({ block, count: counts[i] as number })),
  );
  const result = [...groupBy(all, ({ block }) => block.file)]
    .filter(([file]) => existsSync(file))
    .map(([file, counted], i) => {
      const rangeOf = ranges(readFileSync(file, "utf8"));
      const functions = counted.map(({ block, count }) => ({
        functionName: block.name ?? "",
        isBlockCoverage: true,
        ranges: [{ ...rangeOf(block), count }],
      }));
      return { scriptId: String(i), url: pathToFileURL(file).href, functions };
    });
  const path = join(FOLDER, `coverage-faultline-${traceHash}.json`);
  makeDirectory(FOLDER);
  writeWhole(path, JSON.stringify({ result }));
  return path;
}

/** c8 counts a line for a range only if that includes all of it, with its indentation. */
function ranges(
  text: string,
): (block: Block) => { readonly startOffset: number; readonly endOffset: number } {
  const lines = text.split("\n");
  const starts = [0];
  for (const line of lines) starts.push((starts.at(-1) as number) + line.length + 1);
  return ({ line, column, endLine, endColumn }) => {
    const [first = "", last = ""] = [lines[line - 1], lines[endLine - 1]];
    const from = first.slice(0, column).trim() === "" ? 0 : column;
    const to = /^[\s;,]*(\/\/.*)?$/s.test(last.slice(endColumn)) ? last.length : endColumn;
    return { startOffset: (starts[line - 1] ?? 0) + from, endOffset: (starts[endLine - 1] ?? 0) + to };
  };
}

/** The lines of the user's code that no trial has run. */

import { relative } from "node:path";
import { z } from "zod";
import type { Block, Coverage } from "../../../core/cluster/coverage.ts";
import { counted } from "../../../reports/html/format.ts";

/** From a position up to another, each as `line * COLUMNS + column`. */
const Range = z.tuple([z.number(), z.number()]).readonly();
type Range = z.infer<typeof Range>;

const COLUMNS = 10_000;
const MOST_RANGES = 24;

/** For each file that was loaded, by its path from the working directory: what did not run, in order. */
export const Unreached = z.record(z.string(), z.array(Range).readonly()).readonly();
export type Unreached = z.infer<typeof Unreached>;

const UnreachedLinesFields = z.object({
  file: z.string(),
  line: z.number(),
  /** Where the code begins in its first line, from 1. What stands before it may have run. */
  column: z.number().exactOptional(),
  endLine: z.number(),
});
export interface UnreachedLines extends Readonly<z.infer<typeof UnreachedLinesFields>> {}
export const UnreachedLines: z.ZodType<UnreachedLines> = UnreachedLinesFields;

export function unreachedOf(coverage: Coverage): Unreached {
  const files = new Map<string, { missed: Range[]; entered: number[] }>();
  for (const { blocks, counts } of coverage)
    for (const [i, block] of blocks.entries()) {
      const file = files.get(block.file) ?? { missed: [], entered: [] };
      files.set(block.file, file);
      if (counts[i] === 0) file.missed.push(extentOf(block));
      else file.entered.push(extentOf(block)[0]);
    }
  return Object.fromEntries(
    [...files].map(([file, { missed, entered }]) => {
      // A function may be called though the code around its declaration never ran.
      const whole = merged(missed).filter(([from, to]) => !entered.some((at) => from < at && at < to));
      return [relative(".", file), whole];
    }),
  );
}

/** What is unreached in both. A file that one of them has not loaded stays as the other has it. */
export function unreachedInBoth(a: Unreached, b: Unreached): Unreached {
  const both = Object.entries(b).map(([file, ranges]) => {
    const others = Object.hasOwn(a, file) ? a[file] : undefined;
    return [file, others === undefined ? ranges : intersection(ranges, others)];
  });
  return { ...a, ...Object.fromEntries(both) };
}

export function linesOf(unreached: Unreached): readonly UnreachedLines[] {
  const lineAt = (position: number): number => Math.floor(position / COLUMNS);
  return Object.keys(unreached)
    .sort()
    .flatMap((file) =>
      merged(unreached[file] ?? []).map(([from, to]) => ({
        file,
        line: lineAt(from),
        ...(from % COLUMNS > 0 && { column: (from % COLUMNS) + 1 }),
        endLine: lineAt(to),
      })),
    );
}

/** A large application has thousands of ranges, and the first few say nothing. */
export function unreachedWords(ranges: readonly UnreachedLines[]): string[] {
  if (ranges.length <= MOST_RANGES) return ranges.map(rangeOf);
  const files = new Set(ranges.map(({ file }) => file));
  return [`${counted(ranges.length, "place")} in ${counted(files.size, "file")}`];
}

/** "server.mjs:12 to line 15". */
export function rangeOf({ file, line, column, endLine }: UnreachedLines): string {
  return `${file}:${line}${column === undefined ? "" : `:${column}`}${endLine > line ? ` to line ${endLine}` : ""}`;
}

function extentOf({ line, column, endLine, endColumn }: Block): Range {
  return [
    line * COLUMNS + Math.min(column, COLUMNS - 1),
    endLine * COLUMNS + Math.min(endColumn, COLUMNS - 1),
  ];
}

function merged(ranges: readonly Range[]): Range[] {
  const result: [number, number][] = [];
  for (const [from, to] of ranges.toSorted((a, b) => a[0] - b[0])) {
    const last = result.at(-1);
    if (last !== undefined && from <= last[1]) last[1] = Math.max(last[1], to);
    else result.push([from, to]);
  }
  return result;
}

function intersection(a: readonly Range[], b: readonly Range[]): Range[] {
  return a.flatMap(([from, to]) =>
    b.flatMap(([start, end]): Range[] =>
      start < to && from < end ? [[Math.max(from, start), Math.min(to, end)]] : [],
    ),
  );
}

/** How large plans, suites, studies and flags may be: far above what people write, and refused before they fill the heap. */
import { UsageError } from "../../core/usage-error.ts";

const MEBIBYTE = 1 << 20;

export const LIMITS = {
  /** Levels of lists and maps, and parts of a setting's path. */
  depth: 64,
  /** Settings of one map that are named by a path: each copies the plan. */
  paths: 1_000,
  /** Anchors and aliases of one file: the parser searches all for each. */
  aliases: 2_000,
  /** In one file, with aliases expanded. */
  values: 1_000_000,
  /** A parser of YAML needs some hundred times the size of its text. */
  yamlBytes: MEBIBYTE,
  /** Scripts, which may be long, are written as JSON. */
  jsonBytes: 16 * MEBIBYTE,
  /** The cells of a suite or a study. */
  cells: 10_000,
  /** The plans of all cells together, as JSON. */
  cellBytes: 16 * MEBIBYTE,
  /** The bytes of a name that is also a folder's. Most file systems have this limit. */
  nameLength: 255,
  jobs: 256,
  shards: 10_000,
  /** The runs of each pair of faults in a sweep. */
  runsPerPair: 200,
} as const;

export function mebibytes(bytes: number): string {
  return `${bytes / MEBIBYTE} MiB`;
}

export function tooDeep(source: string): UsageError {
  return new UsageError(`${source}: is nested too deeply; the limit is ${LIMITS.depth} levels`);
}

/** Throws UsageError if `value` contains itself, is nested too deeply, or is too large once aliases are expanded. */
export function requireBounded(value: unknown, source: string): void {
  const ancestors: unknown[] = [];
  let values = 0;
  let characters = 0;
  const walk = (each: unknown): void => {
    if (typeof each === "string") characters += each.length;
    if (++values > LIMITS.values || characters > LIMITS.jsonBytes)
      throw new UsageError(
        `${source}: is too large; the limit is ${LIMITS.values} values and ${mebibytes(LIMITS.jsonBytes)}, with aliases expanded`,
      );
    if (typeof each !== "object" || each === null) return;
    if (ancestors.includes(each))
      throw new UsageError(`${source}: an alias contains itself; write the value out`);
    if (ancestors.push(each) > LIMITS.depth) throw tooDeep(source);
    if (Array.isArray(each)) for (const item of each) walk(item);
    else
      for (const [name, field] of Object.entries(each)) {
        characters += name.length;
        walk(field);
      }
    ancestors.pop();
  };
  walk(value);
}

/** Cells that share settings, one for every combination of what varies. */
export interface Grid {
  readonly shared: unknown;
  readonly vary: { readonly [path: string]: readonly unknown[] };
}

/** Throws UsageError if the cells of `grids` are too many or too large. It makes none of them. */
export function requireFewCells(
  grids: readonly Grid[],
  source: string,
  noun: "tests" | "configurations",
): void {
  const size = (value: unknown): number => JSON.stringify(value).length;
  const cellsIn = ({ vary }: Grid): number =>
    Object.values(vary).reduce((product, { length }) => product * length, 1);
  const cells = grids.reduce((sum, grid) => sum + cellsIn(grid), 0);
  if (cells > LIMITS.cells)
    throw new UsageError(
      `${source}: has ${cells} ${noun}, and the limit is ${LIMITS.cells}; vary fewer settings at a time, or let swarm draw them`,
    );
  let bytes = 0;
  for (const grid of grids) {
    const varied = Object.entries(grid.vary).map(([path, all]) => path.length + size(all) / all.length);
    bytes += cellsIn(grid) * varied.reduce((sum, each) => sum + each, size(grid.shared));
    if (bytes > LIMITS.cellBytes)
      throw new UsageError(
        `${source}: the plans of its ${cells} ${noun} are larger than ${mebibytes(LIMITS.cellBytes)} together; split it`,
      );
  }
}

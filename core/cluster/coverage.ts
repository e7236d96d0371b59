/** Which blocks of the user's own code ran in a simulated run. */

/** Code that runs from its start whenever it is entered: a module, a function, a branch, or what follows a branch or an `await`. */
export interface Block {
  /** The absolute path of the file as it was written, before any compiler. */
  readonly file: string;
  /** Lines count from 1, and columns from 0. The range includes the blocks that are nested in it. */
  readonly line: number;
  readonly column: number;
  readonly endLine: number;
  /** Exclusive; it may lie beyond the end of the line. */
  readonly endColumn: number;
  /** If the block is a function: its name, or "(anonymous)". */
  readonly name?: string;
}

interface ModuleCoverage {
  /** All blocks of the module, outer ones first. Runs of one thread share this array. */
  readonly blocks: readonly Block[];
  /** How often each block was entered, on all nodes together. */
  readonly counts: Uint32Array;
}

/** The coverage of each module that a guest has loaded, except those in node_modules. */
export type Coverage = readonly ModuleCoverage[];

/** An id that is the same in every run of one version of the code. */
export function blockId({ file, line, column, name }: Block): string {
  return `${file}:${line}:${column}${name === undefined ? "" : ` ${name}`}`;
}

/** The blocks that were entered. */
export function covered(coverage: Coverage): Block[] {
  return coverage.flatMap(({ blocks, counts }) => blocks.filter((_, i) => counts[i] !== 0));
}

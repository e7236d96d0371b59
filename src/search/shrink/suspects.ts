/**
 * Finds the blocks of the user's code that distinguish failing runs from passing ones, from the runs that shrinking
 * makes anyway.
 */
import { type Block, blockId, type Coverage, covered } from "../../../core/cluster/coverage.ts";
import { type Failure, shows } from "../../../core/result/failure.ts";
import type { Run } from "../../../core/runner/run.ts";
import { pValue } from "../../../core/statistics.ts";
import { isPassed } from "./contrast.ts";

/** A suspect block may have run in this share of the passing runs, since most bugs are sometimes harmless. */
const MOST_PASSING = 1 / 3;
/** The significance level. It is stricter than usual, since a program has many blocks. */
const CHANCE = 0.01;
/** If more blocks are equally suspect, none stands out. */
const MOST_BLOCKS = 6;

interface Neighbour extends Pick<Run, "result"> {
  readonly coverage: Coverage;
  /** The functions that its clients called. */
  readonly functions: ReadonlySet<string>;
}

export interface SuspectBlocks {
  readonly failing: number;
  readonly passing: number;
  readonly blocks: readonly { readonly block: Block; readonly passing: number }[];
}

export class Neighbours {
  /** The runs by trace hash, since a repeated run is no further evidence. */
  readonly #runs = new Map<string, Neighbour>();

  add(run: Run): void {
    const { result, coverage } = run;
    if (coverage !== undefined)
      this.#runs.set(result.traceHash, { result, coverage, functions: functionsOf(run) });
  }

  /** The most suspect first; undefined if none stands out. */
  suspects(shrunk: Run, failure: Failure): SuspectBlocks | undefined {
    const runs = [...this.#runs.values()];
    const called = [...functionsOf(shrunk)];
    const failing = runs.filter(({ result }) => shows(result, failure));
    // A run without a read passes, and that says nothing against the code that reads.
    const passing = runs.filter(
      (run) =>
        isPassed(run, failure) && called.every((f) => run.functions.has(f)) && hasFaultsOf(shrunk, run),
    );
    const [inFailing, inPassing] = [runsByBlock(failing), runsByBlock(passing)];
    const always = { times: failing.length, tries: failing.length };
    const found = covered(shrunk.coverage ?? [])
      .filter((block) => inFailing.get(blockId(block)) === failing.length)
      .map((block) => ({ block, passing: inPassing.get(blockId(block)) ?? 0 }))
      .filter(({ passing: times }) => times <= MOST_PASSING * passing.length)
      .filter(({ passing: times }) => pValue({ times, tries: passing.length }, always) < CHANCE);
    // A block hides the blocks in its lines that are not more suspect.
    const blocks = found
      .sort((a, b) => a.passing - b.passing || linesOf(b.block) - linesOf(a.block))
      .filter(({ block }, i) => found.slice(0, i).every((other) => !isWithin(block, other.block)));
    if (blocks.length === 0 || blocks[MOST_BLOCKS]?.passing === blocks[0]?.passing) return undefined;
    return { failing: failing.length, passing: passing.length, blocks: blocks.slice(0, MOST_BLOCKS) };
  }
}

/** Any fault runs code that a calm run does not, such as that of an election. */
function hasFaultsOf(shrunk: Run, { result }: Neighbour): boolean {
  return shrunk.result.faults.every(
    ({ fault, starts }) => starts <= (result.faults.find((each) => each.fault === fault)?.starts ?? 0),
  );
}

function functionsOf({ history }: Run): Set<string> {
  return new Set(history.client.map(({ f }) => f));
}

/** In how many of the runs each block ran, by its id. */
function runsByBlock(runs: readonly Neighbour[]): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { coverage } of runs)
    for (const id of new Set(covered(coverage).map(blockId))) counts.set(id, (counts.get(id) ?? 0) + 1);
  return counts;
}

function linesOf({ line, endLine }: Block): number {
  return endLine - line + 1;
}

function isWithin({ file, line }: Block, outer: Block): boolean {
  return outer.file === file && outer.line <= line && line <= outer.endLine;
}

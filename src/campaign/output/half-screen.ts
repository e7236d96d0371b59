/** Chooses the lines of a verdict that fit half a screen. */
import { stripVTControlCharacters } from "node:util";
import { NOT_REACHED } from "../../../core/script/steps.ts";
import { spansOf, type Text } from "./summary.ts";

export const HALF_SCREEN = { rows: 20, columns: 100 };
/** The rows at the end of a script that are always shown. Its wrong result is there. */
const MIN_SCRIPT_ROWS = 10;
/** A step in YAML, or in the table of a script at fixed times. */
const STEP = /^\s*(?:- |[\d.]+ s {2})/;
const DECISIVE = / {2}# |\{ (?:fault|heal): |\bf: (?:start|heal)-| s {2}nemesis /;

/** Lines that are shown whole or not at all. */
export interface Block<Line extends Text = Text> {
  readonly lines: readonly Line[];
  /** Lower ranks get room first. A block without a rank is always shown. */
  readonly rank?: number | undefined;
  /** What is shown if it has no room. */
  readonly instead?: readonly Line[];
  /** The block without which it makes no sense. */
  readonly needs?: Block<Line> | undefined;
}

/** The lines that fit into `rows`, in their order. If any are left out, the last one is the `pointer` to them. */
export function fitted<Line extends Text>(
  blocks: readonly Block<Line>[],
  pointer: Line,
  rows = HALF_SCREEN.rows,
): Line[] {
  const all = blocks.flatMap(({ lines }) => lines);
  if (rowsOf(all) <= rows) return all;
  const shown = new Set(blocks.filter(({ rank }) => rank === undefined));
  const chosen = (): Line[] =>
    blocks.flatMap((each) => (shown.has(each) ? each.lines : (each.instead ?? [])));
  let free = rows - rowsOf([...chosen(), pointer]);
  for (const block of blocks.toSorted((a, b) => (a.rank ?? 0) - (b.rank ?? 0))) {
    const cost = rowsOf(block.lines) - rowsOf(block.instead ?? []);
    if (shown.has(block) || cost > Math.max(0, free) || (block.needs && !shown.has(block.needs))) continue;
    shown.add(block);
    free -= cost;
  }
  return shown.size === blocks.length ? all : [...chosen(), pointer];
}

/** A block for each line. */
export function ranked<Line extends Text>(rank: number, lines: readonly Line[]): Block<Line>[] {
  return lines.map((line) => ({ rank, lines: [line] }));
}

/**
 * A long script gives up its beginning and the steps that its run did not reach, but only after every block of a rank
 * above 0. It keeps its faults, and the steps that have a comment, since those are decisive. Its first lines may be the settings of its plan, and a script that lacks only those still has all its steps.
 */
export function scriptBlocks(script: readonly string[], indent: string): Block<string>[] {
  const lines = script.map((line) => indent + line);
  const isStep = (line: string): boolean => STEP.test(line);
  const firstUnreached = lines.findIndex((line) => line.endsWith(NOT_REACHED));
  const end = firstUnreached < 0 ? lines.length : firstUnreached;
  const unreached = lines.slice(end).filter(isStep);
  const comments = lines.slice(end + unreached.length);
  const isShortened = unreached.length > 1;
  const room = MIN_SCRIPT_ROWS - rowsOf(comments) - (isShortened ? 1 : rowsOf(unreached));
  const decisiveBefore = (position: number): string[] =>
    lines.slice(0, position).filter((line) => isStep(line) && DECISIVE.test(line));
  const fitsFrom = (i: number): boolean => rowsOf([...decisiveBefore(i), ...lines.slice(i, end)]) <= room;
  const start = lines.findIndex((_, i) => i >= end - 1 || fitsFrom(i));
  const beginning = lines.slice(0, Math.max(0, start));
  const decisive = decisiveBefore(beginning.length);
  const lack =
    beginning.filter(isStep).length > decisive.length
      ? "some of the first steps are left out here, so this excerpt does not run by itself"
      : "the plan's settings are not shown here";
  const later = `(${unreached.length} later steps are left out, since the run ended before them)`;
  const blocks: Block<string>[] = [
    { rank: 0, lines: beginning, instead: [`${indent}(${lack})`, ...decisive] },
    { lines: lines.slice(beginning.length, end) },
    { lines: unreached, ...(isShortened && { rank: 0, instead: [indent + later] }) },
    { lines: comments },
  ];
  return blocks.filter((block) => block.lines.length > 0);
}

/** An account gives up its `lesser` steps from the last one, but only after every block of rank 1 or above. */
export function accountBlocks<Line extends Text>(
  lines: readonly Line[],
  lesser: readonly number[] = [],
): Block<Line>[] {
  const blocks = lines.map((line): Block<Line> => ({ lines: [line] }));
  for (const [i, position] of lesser.entries()) {
    const needs = blocks[lesser[i - 1] ?? -1];
    blocks[position] = { lines: lines.slice(position, position + 1), rank: i / lesser.length, needs };
  }
  return blocks;
}

/** How many rows the lines take once a terminal has wrapped them. */
export function rowsOf(lines: readonly Text[]): number {
  const widthOf = (line: Text): number =>
    spansOf(line).reduce((sum, { text }) => sum + stripVTControlCharacters(`${text}`).length, 0);
  return lines.reduce<number>((sum, line) => sum + (Math.ceil(widthOf(line) / HALF_SCREEN.columns) || 1), 0);
}

/** The sentence that ends a shortened output. `rest` is the flag or the page that shows everything. */
export function pointerTo(rest: string): string {
  return rest.startsWith("--") ? `Add ${rest} to see the rest.` : `See ${rest} for the rest.`;
}

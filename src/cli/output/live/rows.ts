/** Fits the lines of the live area into a terminal. */
import { beginningOf, widthOf } from "../../../../reports/html/width.ts";
import { wrapped } from "../wrap.ts";

/** Lines are broken at spaces, and their later rows are indented. What does not fit loses rows before its last one. */
export function rowsOf(lines: readonly string[], columns: number, most: number): string[] {
  const width = Math.max(1, columns - 1);
  const rows = lines.flatMap((line) => wrapped(line, width)).map((row) => clipped(row, width));
  return rows.length > most ? rows.toSpliced(Math.max(0, most - 1), rows.length - Math.max(1, most)) : rows;
}

/** The area cannot show a row that is too wide. */
function clipped(row: string, width: number): string {
  if (widthOf(row) <= width) return row;
  return width > 2 ? `${beginningOf(row, width - 1)}…` : "…";
}

/** Fits the lines of the live area into a terminal. */
import { beginningOf, widthOf } from "../../../../reports/html/width.ts";

/** Lines are broken at spaces, and their later rows are indented. What does not fit loses rows before its last one. */
export function rowsOf(lines: readonly string[], columns: number, most: number): string[] {
  const rows = lines.flatMap((line) => wrapped(line, Math.max(1, columns - 1)));
  return rows.length > most ? rows.toSpliced(Math.max(0, most - 1), rows.length - Math.max(1, most)) : rows;
}

function wrapped(line: string, width: number): string[] {
  if (widthOf(line) <= width) return [line];
  const indent = " ".repeat(Math.min(line.search(/\S|$/) + 2, Math.floor(width / 4)));
  const rows: string[] = [];
  let rest = line;
  while (widthOf(rest) > width) {
    const most = beginningOf(rest, width).length;
    // A break after a comma keeps each fact in one piece.
    const ends = [rest.lastIndexOf(", ", most - 1) + 1, rest.lastIndexOf(" ", most)];
    const end = ends.find((each) => each > most / 2) ?? most;
    rows.push(rest.slice(0, end));
    rest = indent + rest.slice(end).trimStart();
  }
  return [...rows, rest];
}

/** A table as lines of a terminal, which fit its width wherever the cells can be broken between words. */
import { sumOf } from "../../../core/statistics.ts";
import { widthOf } from "../../../reports/html/width.ts";
import { WIDTH } from "./layout.ts";
import { type Section, spansOf, type Text, titleOf } from "./summary.ts";

const GAP = "  ";
/** A narrower column of words is harder to read than a table that is too wide. */
const NARROWEST = 12;

/** A wide table with `keyColumns` is split into parts, each of which repeats those columns. */
export function tableLines(table: Section): Text[] {
  const { columns = [], rows = [], keyColumns } = table;
  return partsOf(widthsOf(table), keyColumns).flatMap((part, position) => [
    ...(position > 0 ? [""] : []),
    ...partLines({
      ...table,
      columns: columns.filter((_, i) => part.includes(i)),
      rows: rows.map((row) => part.map((i) => row[i])),
    }),
  ]);
}

/** The indices of the columns in each part of a table. */
function partsOf(widths: readonly number[], keyColumns = widths.length): number[][] {
  const keys = [...widths.keys()].slice(0, keyColumns);
  const parts = [[...keys]];
  for (let column = keyColumns; column < widths.length; column++) {
    const last = parts.at(-1) as number[];
    const width = sumOf([...last, column].map((i) => GAP.length + (widths[i] as number)));
    if (width > WIDTH && last.length > keys.length) parts.push([...keys, column]);
    else last.push(column);
  }
  return parts;
}

/** In a wide table, a title of several words takes two lines. The title of a scheduled fault breaks after the fault's name. */
function headsOf({ columns = [], rows = [] }: Section): Text[][] {
  const whole = columns.map(titleOf);
  const widths = whole.map((title, i) => GAP.length + widest([title, ...rows.map((row) => plain(row[i]))]));
  if (sumOf(widths) <= WIDTH) return whole.some(Boolean) ? [whole] : [];
  const titles = columns
    .map(titleOf)
    .map((title) => title.split(/ at \d/.test(title) ? / ((?:of |at |\().*)/ : / (.*)/));
  return [0, 1].map((line) => titles.map((title) => title[line])).filter((head) => head.some(Boolean));
}

function widthsOf(table: Section): number[] {
  const { columns = [], rows = [] } = table;
  const all = [...headsOf(table), ...rows];
  return columns.map((_, i) => widest(all.map((row) => plain(row[i]))));
}

function partLines(table: Section): Text[] {
  const { columns = [], rows: body = [], isGrouped = false } = table;
  const heads = headsOf(table);
  const isShown = (i: number): boolean => !isGrouped || i > 0;
  const widths = widthsOf(table).map((width, i) => (isShown(i) ? width : 0));
  const least = columns.map((column, i) =>
    typeof column === "string"
      ? Math.max(NARROWEST, widest([...heads, ...body].flatMap((row) => wordsOf(row[i]))))
      : Infinity,
  );
  const room = WIDTH - GAP.length * columns.filter((_, i) => isShown(i)).length;
  const fitting = narrowed(widths, least, room);
  const line = (row: readonly Text[]): Text =>
    columns.map((column, i) => {
      const gap = " ".repeat(Math.max(0, (fitting[i] ?? 0) - widthOf(plain(row[i]))));
      return isShown(i) ? [GAP, typeof column === "string" ? [row[i], gap] : [gap, row[i]]] : "";
    });
  const linesOf = (row: readonly Text[]): Text[] => {
    const cells = columns.map((_, i) => (isShown(i) ? broken(row[i], fitting[i] ?? 0) : []));
    const height = Math.max(...cells.map(({ length }) => length));
    return Array.from({ length: height }, (_, n) => line(cells.map((cell) => cell[n])));
  };
  return [
    ...heads.flatMap(linesOf),
    ...body.flatMap((row, i) =>
      isGrouped && plain(row[0]) !== plain(body[i - 1]?.[0]) ? [row[0], ...linesOf(row)] : linesOf(row),
    ),
  ];
}

export function plain(text: Text): string {
  return spansOf(text)
    .map((each) => each.text)
    .join("");
}

function widest(texts: readonly string[]): number {
  return texts.reduce((most, text) => Math.max(most, widthOf(text)), 0);
}

/** The widest columns give way first, each down to its `least` width. A table that cannot fit keeps its widths. */
function narrowed(widths: readonly number[], least: readonly number[], room: number): readonly number[] {
  for (let most = room; most >= NARROWEST; most--) {
    const capped = widths.map((width, i) => Math.min(width, Math.max(most, least[i] ?? 0)));
    if (sumOf(capped) <= room) return capped;
  }
  return widths;
}

/** A reader may copy code, so a cell with code counts as one word. */
function wordsOf(cell: Text): string[] {
  return spansOf(cell).some(({ look }) => look === "code") ? [plain(cell)] : plain(cell).split(" ");
}

/** The lines of a cell. The lines of a broken cell all look like its first part. */
function broken(cell: Text, width: number): Text[] {
  if (widthOf(plain(cell)) <= width) return [cell];
  const lines: string[] = [];
  for (const word of wordsOf(cell)) {
    const last = lines.at(-1);
    if (last !== undefined && widthOf(`${last} ${word}`) <= width)
      lines[lines.length - 1] = `${last} ${word}`;
    else lines.push(word);
  }
  return lines.map((text) => ({ text, look: spansOf(cell)[0]?.look }));
}

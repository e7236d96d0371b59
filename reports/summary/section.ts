/** A titled table with its notes. */
import { card, type Fold } from "../html/frame.ts";
import { type Html, html } from "../html/html.ts";
import { type ListCell, list } from "../html/list.ts";
import type { Column } from "../html/section.ts";
import { inline, type LinkTo, spansOf, type Text } from "./text.ts";

/** One without notes, rows or a figure is left out. */
export interface Section {
  readonly title: string;
  /** The briefest output that has it. The page has every section. */
  readonly from: "terminal" | "markdown" | "page";
  readonly notes?: readonly Text[];
  readonly columns?: readonly Column[];
  readonly rows?: readonly (readonly Text[])[];
  /** Whether a terminal has the first column as headings above the rows, which makes the table narrower. */
  readonly isGrouped?: boolean;
  readonly figure?: Html | undefined;
  readonly isFolded?: boolean;
  /** Whether a terminal shows all its notes, however many there are. */
  readonly isWhole?: boolean;
  /** Whether Markdown shows it without a click, although a terminal does not have it. */
  readonly isProminent?: boolean;
}

export function numeric(...titles: readonly string[]): Column[] {
  return titles.map((numbers) => ({ numbers }));
}

export function titleOf(column: Column): string {
  return typeof column === "string" ? column : column.numbers;
}

export function hasContent({ notes, rows, figure }: Section): boolean {
  return Boolean(notes?.length || rows?.length || figure);
}

export function sectionOf(section: Section, linkTo: LinkTo): Html {
  const { id, title, content } = foldOf(section, linkTo);
  return card(content, { id, title });
}

export function foldOf(
  { title, notes = [], columns = [], rows = [], figure }: Section,
  linkTo: LinkTo,
): Fold {
  const cellOf = (text: Text): ListCell => {
    const content = inline(text, linkTo);
    const value = spansOf(text).find((each) => each.value !== undefined)?.value;
    return value === undefined ? content : { content, value };
  };
  const table = list({
    name: "rows",
    columns: columns.map((column) => ({ title: titleOf(column), isNumeric: typeof column !== "string" })),
    rows: rows.map((row) => ({ cells: row.map(cellOf) })),
  });
  return {
    id: title.toLowerCase().replace(/\W+/g, "-"),
    title,
    content: [
      rows.length === 0 ? undefined : table,
      notes.map((note) => html`<p>${inline(note, linkTo)}</p>`),
      figure,
    ],
  };
}

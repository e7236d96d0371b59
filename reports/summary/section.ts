/** A titled table with its notes. */
import { capital } from "../html/format.ts";
import { card, type Fold } from "../html/frame.ts";
import { type Html, html } from "../html/html.ts";
import { type ListRow, list } from "../html/list.ts";
import type { Column } from "../html/section.ts";
import { inline, type LinkTo, type Span, spansOf, type Text } from "./text.ts";

/** A row takes one line, so it opens to any detail of more characters. */
const LONGEST_DETAIL = 24;

/** A section without notes, rows or a figure is left out. */
export interface Section {
  readonly title: string;
  /** The briefest output that has it. The page has every section. */
  readonly from: "terminal" | "markdown" | "page";
  readonly notes?: readonly Text[];
  readonly columns?: readonly Column[];
  readonly rows?: readonly (readonly Text[])[];
  /** The state of each row, by which the page has tabs. */
  readonly states?: readonly string[];
  /** Whether a terminal has the first column as headings above the rows, which makes the table narrower. */
  readonly isGrouped?: boolean;
  /** If set, a terminal splits a table that is too wide, and each part repeats so many of the first columns. */
  readonly keyColumns?: number | undefined;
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

export function foldOf(section: Section, linkTo: LinkTo): Fold {
  const { title, notes = [], columns = [], rows = [], states = [], figure } = section;
  const table = list({
    name: /^\w+s$/.test(title) ? title.toLowerCase() : "rows",
    columns: columns.map((column) => ({
      title: capital(titleOf(column)),
      isNumeric: typeof column !== "string",
    })),
    rows: rows.map((row, i) => ({ ...rowOf(row, linkTo), states: states.slice(i, i + 1) })),
    states: [...new Set(states)],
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

function rowOf(row: readonly Text[], linkTo: LinkTo): ListRow {
  const isLong = ({ detail = "" }: Span): boolean => detail.length > LONGEST_DETAIL;
  const cells = row.map(spansOf).map((spans) => {
    const content = inline(
      spans.map((each) => (isLong(each) ? { ...each, detail: undefined } : each)),
      linkTo,
    );
    const value = spans.find((each) => each.value !== undefined)?.value;
    return value === undefined ? content : { content, value };
  });
  const details = spansOf(row)
    .filter(isLong)
    .map(({ detail }) => detail);
  if (details.length === 0) return { cells };
  return { cells, details: details.map((detail) => html`<p>${detail}</p>`), keywords: details.join(" ") };
}

/** The table of all pages. It is complete without a script, and browser/lists.ts sorts it, filters it and folds its rows. */
import type { Validity } from "../../core/checker.ts";
import { csvLink, type Field } from "./csv.ts";
import { attribute } from "./frame.ts";
import { type Content, type Html, html, textOf } from "./html.ts";

export interface ListColumn {
  readonly title: string;
  readonly isNumeric?: boolean | undefined;
  /** The unit of the raw values, which the CSV file names. */
  readonly unit?: string | undefined;
  /** A column of pictures is neither sorted nor saved. */
  readonly isPicture?: boolean | undefined;
  /** A minor column is hidden on a phone. */
  readonly isMinor?: boolean | undefined;
  /** On a phone, the cells of the first column have no title unless this is set. */
  readonly needsTitle?: boolean | undefined;
  /** If the page has only some of the rows, a server sorts them: the address that does, and the present order. */
  readonly sorting?: { readonly href: string; readonly order: "ascending" | "descending" | undefined };
}

/** A cell is sorted and saved by its raw `value`, or else by its text. */
export type ListCell = Content | ValuedCell;

interface ValuedCell {
  readonly content: Content;
  readonly value: Field;
}

export interface ListRow {
  readonly cells: readonly ListCell[];
  readonly id?: string | undefined;
  /** The tabs under which the row is listed. */
  readonly states?: readonly string[] | undefined;
  readonly tone?: Validity | undefined;
  /** What the row opens to. */
  readonly details?: Content;
  /** What the filter matches besides the text of the cells. */
  readonly keywords?: string | undefined;
}

interface List {
  /** What the rows are, in the plural. */
  readonly name: string;
  readonly columns: readonly (string | ListColumn)[];
  readonly rows: readonly ListRow[];
  /** The tabs after "All". A tab without rows is left out. */
  readonly states?: readonly string[] | undefined;
  readonly hasFilter?: boolean | undefined;
  readonly hasCsv?: boolean | undefined;
}

const MOST_UNFILTERED_ROWS = 10;
/** A table with more columns does not fit a phone, and a long text counts as one more. There, each row becomes a block whose values have their own titles. */
const MOST_NARROW_COLUMNS = 3;
/** A text of more characters gets a wide cell, in which a line may break anywhere. */
const LONG_TEXT = 40;

export function list(own: List): Html {
  const { name, rows, states = [] } = own;
  const columns = own.columns.map((each) => (typeof each === "string" ? { title: each } : each));
  const hasLongText = rows.some(({ cells }) =>
    columns.some((column, i) => !column.isMinor && isLong(column, cells[i])),
  );
  const isStacked =
    columns.filter(({ isMinor }) => !isMinor).length + Number(hasLongText) > MOST_NARROW_COLUMNS;
  const opens = rows.some(({ details }) => details !== undefined);
  const heads = columns.map((column) => {
    const { title, isPicture, sorting } = column;
    const classes = attribute("class", classesOf(column));
    if (title === "") return html`<td${classes}></td>`;
    if (sorting)
      return html`<th${classes}${attribute("aria-sort", sorting.order)}><a data-sort href="${sorting.href}">${title}</a></th>`;
    return html`<th${classes}>${isPicture || rows.length < 2 ? title : html`<button type="button" data-sort>${title}</button>`}</th>`;
  });
  return html`<div class="listing${isStacked ? " stacked" : ""}${opens ? " opens" : ""}">${tools(own, columns)}<div class="scroll"><table aria-label="${name}"><thead><tr>${heads}</tr></thead>
${rows.map((row) => rowGroup(row, columns, states))}</table></div></div>`;
}

function tools(own: List, columns: readonly ListColumn[]): Html | undefined {
  const { name, rows, states = [], hasFilter = rows.length > MOST_UNFILTERED_ROWS, hasCsv } = own;
  const tab = (title: string, count: number, index?: number): Html =>
    html`<button type="button" data-state="${index}" aria-pressed="${String(index === undefined)}">${title} <span>${count}</span></button>`;
  const tabs = states.flatMap((state, i) => {
    const { length } = rows.filter((row) => row.states?.includes(state));
    return length === 0 ? [] : tab(state, length, i);
  });
  if (tabs.length === 0 && !hasFilter && !hasCsv) return undefined;
  const parts = [
    tabs.length > 0 || hasFilter ? [tab("All", rows.length), tabs] : undefined,
    html`<span role="status"></span>`,
    hasCsv ? csvLink(`${name.replaceAll(" ", "-")}.csv`, fieldsOf(own, columns)) : undefined,
    hasFilter
      ? html`<input type="search" autocomplete="off" placeholder="Filter ${name}" aria-label="Filter ${name}">`
      : undefined,
  ];
  return html`<div class="filters">${parts}</div>`;
}

/** The page shows a row's state as a mark or a tab, so the file needs a column for it. */
function fieldsOf({ rows, states = [] }: List, columns: readonly ListColumn[]): Field[][] {
  const saved = (fields: Field[], state: Field): Field[] => [
    ...fields.filter((_, i) => !columns[i]?.isPicture),
    ...(states.length > 0 ? [state] : []),
  ];
  const titles = columns.map(({ title, unit }) => (unit ? `${title} (${unit})` : title));
  return [
    saved(titles, "State"),
    ...rows.map((row) =>
      saved(
        columns.map((_, i) => rawValueOf(row.cells[i])),
        row.states?.join(", "),
      ),
    ),
  ];
}

/** A row and its details share a `tbody`, so that they are moved and hidden together. */
function rowGroup(row: ListRow, columns: readonly ListColumn[], states: readonly string[]): Html {
  const { cells, id, tone, details, keywords } = row;
  const opener =
    details === undefined
      ? undefined
      : html`<button type="button" class="opener" aria-expanded="false" aria-label="Details of ${cells.map(textIn).find(Boolean)}"></button>`;
  const shown = columns.map((column, i) => {
    const cell = cells[i];
    const value = isValued(cell) ? html` data-value="${cell.value}"` : undefined;
    return html`<td${attribute("data-title", i > 0 || column.needsTitle ? column.title : "")}${attribute("class", classesOf(column, isLong(column, cell)))}${value}>${i === 0 ? opener : undefined}${contentOf(cell)}</td>`;
  });
  const attributes = [
    attribute("id", id),
    attribute("data-tone", tone),
    attribute("data-states", row.states?.map((state) => states.indexOf(state)).join(" ")),
    attribute("data-keywords", keywords),
  ];
  return html`<tbody${attributes}><tr>${shown}</tr>${opener && html`<tr class="more"><td colspan="${columns.length}"><div>${details}</div></td></tr>`}</tbody>\n`;
}

function isLong({ isPicture, isNumeric }: ListColumn, cell: ListCell): boolean {
  return !isPicture && !isNumeric && textIn(cell).length > LONG_TEXT;
}

function classesOf({ isNumeric, isMinor, isPicture }: ListColumn, isWide = false): string {
  return [isNumeric && "num", isMinor && "minor", isPicture && "drawn", isWide && "long"]
    .filter(Boolean)
    .join(" ");
}

function isValued(cell: ListCell): cell is ValuedCell {
  return typeof cell === "object" && "content" in cell;
}

function contentOf(cell: ListCell): Content {
  return isValued(cell) ? cell.content : cell;
}

function textIn(cell: ListCell): string {
  return textOf(html`${contentOf(cell)}`.text).trim();
}

function rawValueOf(cell: ListCell): Field {
  if (isValued(cell)) return cell.value;
  return typeof cell === "number" ? cell : textIn(cell);
}

/** The table of a study or a comparison, in which each row has a bar with its confidence interval. */
import type { Validity } from "../../core/checker.ts";
import type { Interval } from "../../core/statistics.ts";
import { chartTemplate, type Spec } from "../charts/vega.ts";
import { capital } from "../html/format.ts";
import { card, command } from "../html/frame.ts";
import { type Html, html } from "../html/html.ts";
import { type ListCell, type ListColumn, list } from "../html/list.ts";
import type { Column } from "../html/section.ts";
import { type Section, titleOf } from "../summary/section.ts";
import { inline, type LinkTo, span, spansOf, type Text } from "../summary/text.ts";

/** A table with at most this many columns is only as wide as its cells. */
const MOST_NARROW = 4;

export interface Table {
  /** What the rows are, in the plural. */
  readonly name: string;
  readonly title?: string | undefined;
  /** The flags that apply this table's choice. */
  readonly command?: string | undefined;
  readonly columns: readonly Column[];
  readonly rows: readonly Row[];
  readonly bars?: Bars | undefined;
  /** How many of the first columns name a row; 1 by default. */
  readonly keyColumns?: number;
}

interface Bars {
  /** The index of the column that the bars follow. */
  readonly after: number;
  /** Where a line crosses the bars, such as at a limit. */
  readonly line?: number | undefined;
}

export interface Row {
  readonly cells: readonly Text[];
  /** The CSS colour of this row in the plots. */
  readonly colour?: string | undefined;
  readonly tone?: Validity | undefined;
  readonly bar?: (Interval & { readonly label: string }) | undefined;
  /** The lines to which the row opens. */
  readonly details?: readonly Text[];
}

/** The table as a terminal and Markdown show it. */
export function sectionOfTable({
  name,
  title = capital(name),
  columns,
  rows,
  command: flags,
  keyColumns = 1,
}: Table): Section {
  const notes = flags === undefined ? [] : [toApply(flags)];
  return { title, from: "terminal", columns, rows: rows.map(({ cells }) => cells), notes, keyColumns };
}

/** Beside the flags that apply a choice, a page names the commands that take them. */
export const TAKERS = "For run, hunt or suite:";

export function toApply(flags: string): Text {
  return ["To test the choice with run, hunt or suite, add ", span("code", flags)];
}

export function swatch(colour: string): Html {
  return html`<span class="swatch" style="background:${colour}"></span>`;
}

export async function tableCard(table: Table): Promise<(linkTo: LinkTo) => Html> {
  const { name, title, bars } = table;
  const drawn = await barsOf(table);
  const withBar = <T>(items: readonly T[], bar: T): readonly T[] =>
    bars && drawn.length > 0 ? items.toSpliced(bars.after + 1, 0, bar) : items;
  // A configuration may be only a value, such as "15", of the setting that the title names.
  const needsTitle = table.rows.some(({ colour }) => colour);
  const columns = withBar<ListColumn>(
    table.columns.map((column) => ({
      title: titleOf(column),
      isNumeric: typeof column !== "string",
      needsTitle,
    })),
    { title: "with its confidence interval", isPicture: true, isMinor: true },
  );
  return (linkTo) => {
    const rows = table.rows.map(({ cells, colour, tone, details = [] }, row) => {
      const shown = cells.map((text, i): ListCell => {
        const content = [i === 0 && colour ? swatch(colour) : undefined, inline(text, linkTo)];
        const value = spansOf(text).find((each) => each.value !== undefined)?.value;
        return value === undefined ? content : { content, value };
      });
      const lines = details.map((line) => html`<p>${inline(line, linkTo)}</p>`);
      return { cells: withBar(shown, drawn[row]), tone, details: lines.length > 0 ? lines : undefined };
    });
    const listed = list({ name, columns, rows });
    // Few columns would lie far from the names of their rows.
    return card(columns.length > MOST_NARROW ? listed : html`<div class="narrow">${listed}</div>`, {
      title,
      aside: table.command && command(table.command, TAKERS),
    });
  };
}

/** A very wide interval would flatten all bars, so it runs off the axis, and ends in an arrow. Bars of 0 are not drawn. */
async function barsOf({ rows, bars }: Table): Promise<(Html | undefined)[]> {
  const all = rows.flatMap(({ bar }) => (bar && Number.isFinite(bar.value) ? bar : []));
  const reach = 3 * Math.max(0, ...all.map(({ value }) => Math.abs(value)));
  if (bars === undefined || reach === 0) return [];
  const lines = [bars.line ?? []].flat().filter((at) => at <= reach);
  const ends = all
    .flatMap(({ value, low, high }) => [value, low, high])
    .filter((at) => Math.abs(at) <= reach);
  const [least, most] = [1.1 * Math.min(0, ...ends), 1.1 * Math.max(0, ...ends, ...lines)];
  const scale = { domain: [least, most], nice: false };
  const x = (field: string): Spec => ({ field, type: "quantitative", scale, axis: null });
  const layer: Spec[] = [
    {
      mark: { type: "bar", size: 12, cornerRadius: 2, opacity: 0.5 },
      encoding: { x: x("value"), color: { field: "colour", scale: null }, description: { field: "label" } },
    },
    {
      mark: { type: "rule", color: "var(--ink)", strokeWidth: 1.5 },
      encoding: { x: x("low"), x2: { field: "high" } },
    },
    {
      data: { name: "arrows" },
      mark: { type: "point", filled: true, color: "var(--ink)", opacity: 1, size: 50 },
      encoding: { x: x("at"), shape: { field: "shape", scale: null } },
    },
    {
      data: { values: lines.map((at) => ({ at })) },
      mark: { type: "rule", color: "var(--muted)", strokeDash: [3, 2] },
      encoding: { x: x("at") },
    },
  ];
  const spec = { data: { name: "bar" }, layer, autosize: "none", padding: 0 };
  const draw = await chartTemplate(spec, { width: 200, height: 20 });
  return Promise.all(
    rows.map(({ bar, tone, colour = `var(--${tone ?? "muted"})` }) => {
      if (bar === undefined || !all.includes(bar)) return undefined;
      const arrows = [
        ...(bar.low < least ? [{ at: least, shape: "triangle-left" }] : []),
        ...(bar.high > most ? [{ at: most, shape: "triangle-right" }] : []),
      ];
      const [low, high] = [Math.max(least, bar.low), Math.min(most, bar.high)];
      return draw(bar.label, { bar: [{ ...bar, low, high, colour }], arrows });
    }),
  );
}

/** The panels of a report, and its tables of evidence, whose rows keep their order. */
import { type Content, type Html, html } from "./html.ts";

/** A part of a report that a tab of its viewer opens. */
export interface Panel {
  readonly id: string;
  readonly title: string;
  readonly content: Content;
}

export function panel(id: string, title: string, content: Content): Panel {
  return { id, title, content };
}

/** A column of a table; numbers are aligned to the right. */
export type Column = string | { readonly numbers: string };

/** A table with more columns does not fit a phone. There, each row becomes a block whose values have their own titles. */
const MOST_NARROW_COLUMNS = 4;

/** `rows` are `tr` elements. */
export function table(columns: readonly Column[], rows: Content): Html {
  const heads = columns.map((column) =>
    typeof column === "string" ? html`<th>${column}</th>` : html`<th class="num">${column.numbers}</th>`,
  );
  return html`<div class="scroll${columns.length > MOST_NARROW_COLUMNS ? " blocks" : ""}"><table><thead><tr>${heads}</tr></thead><tbody>${rows}</tbody></table></div>`;
}

/** How many words a reader sees of `markup` on a wide screen, apart from the grid of the logs. */
export function wordsIn({ text }: Html): number {
  const seen = text
    .replace(/<svg class="picture narrow".*?<\/svg>|<div class="logs">.*?<!--logs-->/gs, "")
    .replace(/<[^>]*>/g, " ");
  return seen.split(/\s+/).filter((word) => word !== "").length;
}

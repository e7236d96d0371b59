/** Figures as CSV (RFC 4180), in which a spreadsheet takes no text for a formula. */
import { type Html, html, visible } from "./html.ts";

export type Field = string | number | undefined;

/** Where a formula could begin. In some locales, a spreadsheet also starts a cell after a semicolon, a tab or a line break. */
const FORMULA = /(?<=^|[;\t\n])(?=[\s"]*[=+\-@＝＋－＠])/g;

export function csvOf(rows: readonly (readonly Field[])[]): string {
  return rows.map((row) => `${row.map(written).join(",")}\r\n`).join("");
}

function written(field: Field): string {
  if (typeof field !== "string") return Number.isFinite(field) ? String(field) : "";
  const text = visible(field).replace(FORMULA, "'");
  return /[",;\t\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** The link holds the file, so it needs neither a script nor a server. Excel reads UTF-8 only after a byte order mark. */
export function csvLink(fileName: string, rows: readonly (readonly Field[])[], text = "Save as CSV"): Html {
  const data = Buffer.from(`\ufeff${csvOf(rows)}`).toString("base64");
  return html`<a download="${fileName}" href="data:text/csv;charset=utf-8;base64,${data}">${text}</a>`;
}

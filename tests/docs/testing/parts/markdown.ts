/** The pieces that generated parts of the manual are made of. */

/** Markdown by the name of its marker. */
export type Parts = { readonly [name: string]: string };

export const code = (text: string): string => `\`${text}\``;
export const codes = (texts: readonly string[]): string => texts.map(code).join(", ");
export const capitalized = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

/** A column that is empty in every row is left out, and so is a table without rows. */
export function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return "";
  const used = (cells: readonly string[]) => cells.filter((_, i) => rows.some((row) => row[i] !== ""));
  const line = (cells: readonly string[]) => `| ${used(cells).map(escaped).join(" | ")} |`;
  return [line(head), `|${"---|".repeat(used(head).length)}`, ...rows.map(line)].join("\n");
}

/** Markdown would take a bar for the end of the cell, and `<name>` outside code for a tag. */
function escaped(cell: string): string {
  return cell.replaceAll("|", "\\|").replace(/`[^`]*`|</g, (found) => (found === "<" ? "&lt;" : found));
}

export const paragraphs = (...texts: readonly string[]): string => texts.filter(Boolean).join("\n\n");

/** What the reference says of an entry beyond the source's description, by the entry's name. */
export type Notes = { readonly [name: string]: string };

/** Throws if a note outlives what it describes. */
export function requireNames(notes: object, names: readonly string[]): void {
  const unknown = Object.keys(notes).filter((name) => !names.includes(name));
  if (unknown.length > 0) throw new Error(`the reference describes ${unknown}, which the source lacks`);
}

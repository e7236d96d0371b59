/** Values in a few characters, and clauses that are filled with them. */
import type { Facts } from "../../core/checker.ts";
import type { Json } from "../../core/history/op.ts";
import { distinctly } from "../../core/runtime/distinct-times.ts";
import { counted, lasting, listed } from "../html/format.ts";

/** How many items of a list are shown. They are its last ones. */
const ITEMS = 4;
const VALUE_LENGTH = 40;
/** Fields that quote an error or a log. */
const QUOTE_LENGTH = 100;
const QUOTES: readonly string[] = ["error", "words", "line", "property", "operation", "writes", "difference"];

export function clipped(text: string, characters: number): string {
  return text.length <= characters ? text : `${text.slice(0, characters - 1).trimEnd()}…`;
}

export function wordCount(text: string): number {
  return text.split(" ").length;
}

export function firstWords(text: string, count: number): string {
  const words = text.split(" ");
  return clipped(words.length <= count ? text : `${words.slice(0, count).join(" ")} …`, 12 * count);
}

/** "3", "abc", "[1 2]", "[… 6 7 8 9]" */
export function literal(value: Json): string {
  if (typeof value === "string") return value === "" ? '""' : clipped(value, VALUE_LENGTH);
  if (!Array.isArray(value)) return clipped(JSON.stringify(value), VALUE_LENGTH);
  if (value.some((item) => typeof item === "object" && item !== null && !Array.isArray(item)))
    return counted(value.length, "item");
  return `[${value.length > ITEMS ? "… " : ""}${value.slice(-ITEMS).map(literal).join(" ")}]`;
}

/** The clause with the values of its `{fields}`; undefined if one is missing outside `[brackets]`. */
export function filled(clause: string, facts: Facts): string | undefined {
  const times = alternating(clause, "{", "}").flatMap((field, j) =>
    j % 2 === 1 && field.endsWith("Ns") && facts[field] !== undefined ? Number(facts[field]) : [],
  );
  const timeOf = distinctly(times, lasting);
  const parts = alternating(clause, "[", "]").map((part, i) => {
    const pieces = alternating(part, "{", "}").map((piece, j) =>
      j % 2 === 0 ? piece : fieldOf(facts, piece, timeOf),
    );
    if (!pieces.includes(undefined)) return (pieces as string[]).map(withArticle).join("");
    return i % 2 === 0 ? undefined : "";
  });
  return parts.includes(undefined) ? undefined : parts.join("");
}

/** The indefinite article for the name of an operation or a request. */
export function articleOf(name: string): string {
  return ["a", "e", "i", "o", "unl", "up"].some((start) => name.startsWith(start)) ? "an" : "a";
}

/** Fits the article with which a piece of a template ends to the value that follows the piece. */
function withArticle(piece: string, j: number, pieces: readonly string[]): string {
  const hasArticle = j % 2 === 0 && (piece === "a " || piece.endsWith(" a "));
  return hasArticle ? `${piece.slice(0, -2)}${articleOf(pieces[j + 1] ?? "")} ` : piece;
}

/** What is outside and inside the delimiters, by turns. */
function alternating(text: string, open: string, close: string): string[] {
  return text.split(open).flatMap((part, i) => {
    const end = part.indexOf(close);
    return i === 0 ? part : [part.slice(0, end), part.slice(end + 1)];
  });
}

/** A field with a plural name is a list of things, and not one value that is a list. */
function fieldOf(facts: Facts, field: string, timeOf: typeof lasting): string | undefined {
  const value = facts[field];
  if (value === undefined) return undefined;
  if (field.endsWith("Ns")) return timeOf(Number(value));
  if (QUOTES.includes(field)) return clipped(String(value), QUOTE_LENGTH);
  if (!Array.isArray(value) || !field.endsWith("s")) return literal(value);
  const more = value.length > ITEMS + 1 ? [`${value.length - ITEMS} more`] : [];
  return value.length === 0
    ? undefined
    : listed([...value.slice(0, ITEMS + 1 - more.length).map(literal), ...more]);
}

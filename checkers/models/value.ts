/** JSON values as the contents of objects: compared by their text, and shown in sentences. */
import type { Json } from "../../core/history/op.ts";

/** Equal for equal values only. Strings, the common case, are spared the quoting; a prefix keeps them apart. */
export function textOf(value: Json): string {
  return typeof value === "string" ? `s${value}` : JSON.stringify(value);
}

export function areEqual(one: Json, other: Json): boolean {
  return (
    one === other || (typeof one === "object" && typeof other === "object" && textOf(one) === textOf(other))
  );
}

/** As a word in a sentence; null is what is there when nothing is. */
export function show(value: Json): string {
  return value === null ? "nothing" : typeof value === "string" ? value : JSON.stringify(value);
}

/** Values, given by `textOf`, as a list. */
export function showTexts(texts: readonly string[]): string {
  return `[${texts.map((text) => (text.startsWith("s") ? text.slice(1) : text)).join(", ")}]`;
}

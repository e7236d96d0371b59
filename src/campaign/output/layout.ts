/** The layout that all commands share on a terminal: the details, the verdict, and a few labelled lines. */
import type { Validity } from "../../../core/checker.ts";
import { widthOf } from "../../../reports/html/width.ts";
import { span, spansOf, type Text } from "../../../reports/summary/text.ts";

/** The most columns of a line. Only a path or a command, which a reader may copy, can be longer. */
export const WIDTH = 100;

/** A label such as "Report", and its text. A field without text is left out. */
export type Field = readonly [label: string, text: Text];

export interface Answer {
  /** What a reader needs before the verdict, such as a table or the steps of a failure. */
  readonly details?: readonly Text[] | undefined;
  readonly verdict: Text;
  readonly fields: readonly Field[];
}

/** The verdict comes near the end, because people read the end of a log first. */
export function answerLines({ details = [], verdict, fields }: Answer): Text[] {
  return [...details, ...(details.length > 0 ? [""] : []), verdict, ...fieldLines(fields)];
}

export function verdictLine(tone: Validity, headline: Text, label: string = tone): Text {
  return [span(tone, label.toUpperCase()), "  ", headline];
}

export function fieldLines(fields: readonly Field[]): Text[] {
  const shown = fields.filter(([, text]) => spansOf(text).some((each) => each.text !== ""));
  const width = Math.max(0, ...shown.map(([label]) => widthOf(label)));
  return shown.map(([label, text]) => ["  ", span("muted", label.padEnd(width)), "  ", text]);
}

/** A field for each text. */
export function fieldsOf(label: string, texts: readonly Text[]): Field[] {
  return texts.map((text) => [label, text]);
}

/** The lines of the paragraphs that have any, with an empty line between two of them. */
export function paragraphs(all: readonly (readonly Text[])[]): Text[] {
  return all.filter(({ length }) => length > 0).flatMap((lines, i) => (i > 0 ? ["", ...lines] : lines));
}

export function indented(lines: readonly Text[], indent = "  "): Text[] {
  return lines.map((line) => [indent, line]);
}

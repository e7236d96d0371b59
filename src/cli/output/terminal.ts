/** Text from histories, logs and users, made safe to print on a terminal. */
import { stderr } from "node:process";
import { styleText } from "node:util";
import { spansOf, type Text } from "../../../reports/summary/text.ts";

/** Control characters, line and paragraph separators, and the marks that change the direction of text. */
const UNSAFE = /[\p{Cc}\u2028\u2029\u202a-\u202e\u2066-\u2069]/gu;
const SHORT: { readonly [character: string]: string } = { "\n": "\\n", "\r": "\\r", "\t": "\\t" };

/** The text as one line, with its control characters as escapes. Apply it before colouring. */
export function printable(text: string): string {
  return text.replace(
    UNSAFE,
    (character) => SHORT[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`,
  );
}

/** One line on standard error that does not change the exit code. */
export function warn(message: string): void {
  stderr.write(`${styleText("yellow", "warning:")} ${printable(message)}\n`);
}

export const VERDICT_COLOURS = {
  valid: "green",
  invalid: "red",
  unknown: "yellow",
  broken: "red",
} as const;

const LOOKS = { ...VERDICT_COLOURS, strong: "bold", muted: "dim", code: [] } as const;

/** Printable, and in its colours. */
export function painted(line: Text): string {
  return spansOf(line)
    .map(({ text, look = "code" }) => styleText(LOOKS[look], printable(`${text}`)))
    .join("");
}

/** In capitals and in its colour, at least `width` columns wide. */
export function verdictLabel(verdict: keyof typeof VERDICT_COLOURS, width = 0): string {
  return styleText([VERDICT_COLOURS[verdict], "bold"], verdict.toUpperCase().padEnd(width));
}

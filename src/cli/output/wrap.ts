/**
 * Breaks long lines at spaces, since a terminal would break them inside words. What a reader may copy is never broken:
 * a command or a path that is too wide gets a row of its own.
 */
import { stripVTControlCharacters } from "node:util";
import { widthOf } from "../../../reports/html/width.ts";

/** A word of a shell. A comma, semicolon or full stop at its end belongs to the sentence around the command. */
const ARGUMENT = String.raw`(?:'[^']*'|"[^"]*"|\\.|[^ ])+`;
/** The words with which a sentence goes on after a command. */
const PROSE = "(?:to|in|on|and|or|for|if|with|as|is|has|that|which|gives|lists|shows|again|instead)[ ,.]|[(]";
const ARGUMENTS = String.raw`(?:(?<![,;]|[^ .]\.) (?!${PROSE})${ARGUMENT})*`;
const COPIED = [
  "`[^`]*`",
  "(?<=^ *)- ",
  '"(?:npx )?faultline [^"]*"',
  String.raw`(?<=\b(?:report|repeat): |^ +(?:Report|Repeat|Rerun) {2,})\S.*`,
  String.raw`\b(?:[A-Z_]+=\S* )*(?:npx|npm|sudo|apt(?:-get)?|sysctl|(?:docker|podman) (?:pull|run|rm|build))(?= )${ARGUMENTS}`,
  `--set ${ARGUMENT}(?: --set ${ARGUMENT})*`,
];
/** A word, or several that must stay together. */
const PIECE = new RegExp(`(?:${COPIED.join("|")}|[^ ])+`, "g");
const JSON_LINE = /^\[?\{"|^\["/;

/** The rows of a line, which may have colours. The rows of a line of YAML still mean the same. */
export function wrapped(line: string, columns: number): string[] {
  const text = stripVTControlCharacters(line);
  if (JSON_LINE.test(text) || widthOf(text) <= columns) return [line];
  const comment = text.search(/(?<=^ *| {2})# /);
  const cells = isYaml(text) ? [] : [...text.matchAll(/(?<=[^ ] {2,})[^ ]/g)].map(({ index }) => index);
  // Later rows begin under the last column of a table that leaves them half of the width.
  const under = cells.findLast((start) => start <= columns / 2);
  const hanging =
    under === undefined ? text.search(/[^ ]|$/) + (isYaml(text) ? 4 : 2) : widthOf(text.slice(0, under));
  /** What replaces the spaces at these positions. */
  const replaced = new Map<number, string>();
  let [end, used] = [0, 0];
  for (const { 0: piece, index } of text.matchAll(PIECE)) {
    const width = widthOf(piece);
    used += index - end + width;
    // A last cell that begins far to the right is easier to read in rows of its own.
    const movesDown = index === cells.at(-1) && index !== under && replaced.size === 0;
    if ((used > columns && index > 0) || movesDown) {
      const sign = comment >= 0 && index > comment ? "# " : "";
      const wanted = end === 0 ? index : hanging;
      const room = columns - sign.length - width;
      const indent = " ".repeat(room < 0 || isYaml(text) ? wanted : Math.min(wanted, room)) + sign;
      for (let at = end; at < index; at++) replaced.set(at, "");
      replaced.set(end, end === 0 ? indent : `\n${indent}`);
      used = indent.length + width;
    }
    end = index + piece.length;
  }
  let at = -1;
  const broken = line.replace(/ /g, () => {
    at = text.indexOf(" ", at + 1);
    return at >= end ? "" : (replaced.get(at) ?? " ");
  });
  return broken.split("\n");
}

function isYaml(text: string): boolean {
  return /^ *(?:- |[\w.-]+:(?: [{[]| {2}#|$))/.test(text);
}

/** From now on, the text that is written to this stream fits its width, if the stream is a terminal. */
export function wrapLinesOf(stream: NodeJS.WriteStream): void {
  if (!stream.isTTY) return;
  const { write } = stream;
  stream.write = (chunk: string | Uint8Array, ...rest: readonly unknown[]): boolean => {
    const fitting =
      typeof chunk === "string" && stream.columns > 0
        ? chunk.replace(/.+/g, (line) => wrapped(line, stream.columns).join("\n"))
        : chunk;
    return Reflect.apply(write, stream, [fitting, ...rest]);
  };
}

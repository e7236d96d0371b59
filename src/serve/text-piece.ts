/** A text file, a piece at a time, however long it is. */
import type { TextPiece } from "../../reports/serve/text.ts";
import { readPart } from "../store/run-files.ts";

const PIECE = 1 << 16;
const SEARCHED = 1 << 20;
const NEWLINE = 10;

/** The piece at the byte `at`, or from the next line that has the text `find`. Undefined if there is no such file. */
export function pieceOf(file: string, at: number, find: string): TextPiece | undefined {
  const found = find === "" ? at : search(file, find, at);
  const from = lineBegin(file, found ?? at);
  const bytes = readPart(file, from, PIECE);
  if (bytes === undefined) return undefined;
  const more = readPart(file, from + bytes.length, 1)?.length === 1;
  const newline = more ? bytes.lastIndexOf(NEWLINE) : -1;
  const length = newline < 0 ? bytes.length : newline + 1;
  return {
    text: bytes.subarray(0, length).toString("utf8"),
    before: from > 0 ? Math.max(0, from - PIECE) : undefined,
    after: more ? from + length : undefined,
    find,
    isMissing: found === undefined,
    next: find === "" ? from : from + Math.max(bytes.indexOf(NEWLINE) + 1, 1),
  };
}

/** Where the text comes next. */
function search(file: string, text: string, from: number): number | undefined {
  const wanted = Buffer.from(text);
  // Pieces overlap, so that nothing is missed where they meet.
  for (let at = from; ; at += SEARCHED - wanted.length) {
    const bytes = readPart(file, at, SEARCHED);
    if (bytes === undefined) return undefined;
    const found = bytes.indexOf(wanted);
    if (found >= 0) return at + found;
    if (bytes.length < SEARCHED) return undefined;
  }
}

/** The begin of the line that `at` is in, unless that is far away. */
function lineBegin(file: string, at: number): number {
  const start = Math.max(0, at - PIECE);
  const before = readPart(file, start, at - start);
  if (before === undefined) return at;
  const newline = before.lastIndexOf(NEWLINE);
  return newline >= 0 ? start + newline + 1 : start === 0 ? 0 : at;
}

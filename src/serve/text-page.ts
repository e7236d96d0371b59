/** A text file, a piece at a time, however long it is. */
import { type Html, html } from "../../reports/html/html.ts";
import { readPart } from "../store/run-files.ts";

const PIECE = 1 << 16;
const SEARCHED = 1 << 20;
const NEWLINE = 10;

export interface TextPage {
  readonly file: string;
  readonly name: string;
  /** Where the run is shown. */
  readonly back: string;
  /** Byte at which the piece begins. */
  readonly at: number;
  /** Shows the next line with this text instead, from `at` on. */
  readonly find: string;
}

/** Undefined if there is no such file. */
export function textPage({ file, name, back, at, find }: TextPage): Html | undefined {
  const found = find === "" ? at : search(file, find, at);
  const from = lineBegin(file, found ?? at);
  const bytes = readPart(file, from, PIECE);
  if (bytes === undefined) return undefined;
  const more = readPart(file, from + bytes.length, 1)?.length === 1;
  const newline = more ? bytes.lastIndexOf(NEWLINE) : -1;
  const length = newline < 0 ? bytes.length : newline + 1;
  const text = bytes.subarray(0, length).toString("utf8");
  const to = (position: number): string => `?at=${position}`;
  const next = from + Math.max(bytes.indexOf(NEWLINE) + 1, 1);
  return html`<section>
<h1>${name}</h1>
<form class="controls" role="search"><input type="hidden" name="at" value="${find === "" ? from : next}">
<a href="${back}">Back to the run</a>
${from > 0 ? html`<a href="${to(0)}">Begin</a> <a rel="prev" href="${to(Math.max(0, from - PIECE))}">Before</a>` : undefined}
${more ? html`<a rel="next" href="${to(from + length)}">After</a>` : undefined}
<label>Find from here <input type="search" name="find" value="${find}"></label><button>${find === "" ? "Find" : "Find next"}</button>
${found === undefined ? html`<span role="status">No more of it. <a href="${`?${new URLSearchParams({ find })}`}">From the beginning</a></span>` : undefined}
</form>
<pre class="text">${find === "" ? text : text.split(find).map((part, i) => (i === 0 ? part : html`<mark>${find}</mark>${part}`))}</pre>
</section>`;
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

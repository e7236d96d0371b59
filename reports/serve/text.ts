/** A piece of a text file, with a search and links to the other pieces. */
import { card, heading } from "../html/frame.ts";
import { html } from "../html/html.ts";
import { linked, type ServedPage } from "./layout.ts";

/** Positions are in bytes. */
export interface TextPiece {
  readonly text: string;
  /** Where the neighbouring pieces begin, if there are any. */
  readonly before: number | undefined;
  readonly after: number | undefined;
  /** What was searched for, or "". */
  readonly find: string;
  readonly isMissing: boolean;
  /** Where the next search begins. */
  readonly next: number;
}

/** `back` is the address of the file's run. */
export function textPage(name: string, back: string, piece: TextPiece): ServedPage {
  const { text, before, after, find, isMissing, next } = piece;
  const content = html`<form class="controls" role="search"><input type="hidden" name="at" value="${next}">
<label>Find from here <input type="search" name="find" value="${find}"></label><button>${find === "" ? "Find" : "Find next"}</button>
${before === undefined ? undefined : html`<a href="?at=0">Begin</a> <a rel="prev" href="?at=${before}">Before</a>`}
${after === undefined ? undefined : html`<a rel="next" href="?at=${after}">After</a>`}
${isMissing ? html`<span role="status">No further match. <a href="${`?${new URLSearchParams({ find })}`}">Search from the beginning</a></span>` : undefined}
</form>
<pre class="text">${find === "" ? text : text.split(find).map((part, i) => (i === 0 ? part : html`<mark>${find}</mark>${part}`))}</pre>`;
  const origin = [linked({ text: "Back to the run", href: back })];
  return { title: name, list: "runs", body: html`${heading({ headline: name, origin })}${card(content)}` };
}

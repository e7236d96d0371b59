/** Text with a little markup, which the terminal, Markdown and pages each show in their own way. */
import type { Validity } from "../../core/checker.ts";
import type { Html } from "../html/html.ts";
import { type Content, html } from "../html/html.ts";

export type Text = string | number | undefined | Span | readonly Text[];

export interface Span {
  readonly text: string | number;
  readonly look?: Validity | "strong" | "muted" | "code" | undefined;
  /** The raw figure, by which a table on a page is sorted. */
  readonly value?: number | undefined;
  /** What only the page adds. */
  readonly detail?: string | undefined;
  /** A file of the store, to which the page links. */
  readonly path?: string | undefined;
  /** A small picture that only the page adds. */
  readonly figure?: Html | undefined;
  /** Whether a new line begins before it, in a table of the page or of Markdown. */
  readonly isBreak?: boolean;
}

export function span(look: Span["look"], text: string | number): Span {
  return { look, text };
}

export function spansOf(text: Text): readonly Span[] {
  if (text === undefined) return [];
  if (typeof text !== "object") return [{ text }];
  return "text" in text ? [text] : text.flatMap(spansOf);
}

/** Returns the link from the page to a file of the store, or undefined if that file is missing. */
export type LinkTo = (path: string) => string | undefined;

export function inline(content: Text, linkTo: LinkTo): Content {
  return spansOf(content).map(({ text, look, detail, path, figure, isBreak }) => {
    const marks = {
      strong: html`<b>${text}</b>`,
      code: html`<code>${text}</code>`,
      muted: html`<span class="muted">${text}</span>`,
    };
    const toned = html`<span class="toned ${look}">${text}</span>`;
    const shown = look === undefined ? text : look in marks ? marks[look as keyof typeof marks] : toned;
    const link = path && linkTo(path);
    return [
      isBreak ? html`<br>` : undefined,
      link ? html`<a href="${link}">${shown}</a>` : shown,
      detail && html` <span class="muted">${detail}</span>`,
      figure,
    ];
  });
}

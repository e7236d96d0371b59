/** The parts of which every page is made: the top bar, the heading, tiles, cards and folded details. */
import type { Validity } from "../../core/checker.ts";
import { amount } from "./format.ts";
import { type Content, Html, html, textOf } from "./html.ts";

export interface Link {
  readonly text: string;
  readonly href?: string | undefined;
  readonly isCurrent?: boolean | undefined;
}

export interface Bar {
  /** The address to which the name of the product links. */
  readonly home?: string | undefined;
  /** Where the page belongs, with the page itself last. */
  readonly crumbs?: readonly (Link | Html)[] | undefined;
  readonly links?: readonly (Link | Html)[] | undefined;
}

export function topBar({ home, crumbs = [], links = [] }: Bar = {}): Html {
  return html`<nav class="top" aria-label="Pages"><div><b>${anchor({ text: "Faultline", href: home })}</b><span class="crumbs">${joined(crumbs.map(anchor), " / ")}</span><span class="links">${links.map(anchor)}</span></div></nav>`;
}

function anchor(link: Link | Html): Html {
  if (link instanceof Html) return link;
  const { text, href, isCurrent } = link;
  if (href === undefined) return html`<span>${text}</span>`;
  return html`<a href="${href}"${attribute("aria-current", isCurrent ? "page" : undefined)}>${text}</a>`;
}

export interface Heading {
  /** A page that has no verdict has no tone. */
  readonly tone?: Validity | undefined;
  /** The verdict in a word, which is the name of the mark. */
  readonly label?: string | undefined;
  readonly question?: string | undefined;
  readonly headline: Content;
  /** What ran, when and for how long. */
  readonly origin?: readonly Content[] | undefined;
  /** What the reader will most likely run or paste next. */
  readonly command?: string | undefined;
  /** What the command is for. */
  readonly commandName?: string | undefined;
}

/** A headline of more characters is set in smaller type. */
const LONG_HEADLINE = 80;

export function heading(parts: Heading): Html {
  const { tone, label, question, headline, origin = [], command: line, commandName } = parts;
  const isLong = textOf(html`${headline}`.text).length > LONG_HEADLINE;
  return html`<header${attribute("class", tone)}>${question && html`<p class="question">${question}</p>`}
<div class="headline${isLong ? " long" : ""}">${tone && mark(tone, label)}<h1>${headline}</h1></div>
<div class="byline"><p>${joined(origin, " · ")}</p>${line && command(line, commandName)}</div></header>`;
}

const SIGNS = { valid: "✓", invalid: "✕", unknown: "?", none: "–" };

/** A verdict as a sign, so that it does not depend on colour. The sign is not part of the text around it. */
export function mark(tone: Validity | undefined, label?: string, sign = SIGNS[tone ?? "none"]): Html {
  const name = label || (tone ?? "no verdict");
  return html`<span class="mark ${tone}" role="img" aria-label="${name}" title="${name}" data-sign="${sign}"></span>`;
}

export function command(line: string, name?: string): Html {
  return html`<div class="command">${name && html`<span class="muted">${name}</span>`}<code>${line}</code><button type="button" data-copy>Copy</button></div>`;
}

export interface Tile {
  readonly value: Content;
  /** The words that follow the value, such as "tests passed". */
  readonly label: Content;
  readonly tone?: Validity | undefined;
}

/** A tile such as "2,140 runs". There is none for a count of 0. */
export function countTile(count: number, noun: string, rest = "", tone?: Validity): Tile | undefined {
  return count === 0
    ? undefined
    : { value: amount(count), label: `${noun}${count === 1 ? "" : "s"}${rest}`, tone };
}

/** A tile such as "17 of 18 tests passed". There is none if the whole is 0. */
export function shareTile(part: number, whole: number, label: string, tone?: Validity): Tile | undefined {
  return whole === 0 ? undefined : { value: `${amount(part)} of ${amount(whole)}`, label, tone };
}

export function tiles(all: readonly (Tile | undefined)[]): Html {
  const items = all
    .filter((tile) => tile !== undefined)
    .map(
      ({ value, label, tone }) =>
        html`<li><b${attribute("class", tone && `toned ${tone}`)}>${value}</b> ${label}</li>`,
    );
  return items.length === 0 ? html`` : html`<ul class="tiles">${items}</ul>`;
}

interface CardOptions {
  readonly title?: Content;
  /** A hint or a link, to the right of the title. */
  readonly aside?: Content;
  readonly tone?: Validity | undefined;
  readonly id?: string | undefined;
}

export function card(content: Content, { title, aside, tone, id }: CardOptions = {}): Html {
  const caption = [title && html`<h2>${title}</h2>`, aside && html`<div class="muted">${aside}</div>`];
  return html`<section${attribute("class", tone && `edged ${tone}`)}${attribute("id", id)}>${(title || aside) && html`<div class="caption">${caption}</div>`}${content}</section>`;
}

export function sideBySide(...cards: readonly Content[]): Html {
  return html`<div class="abreast">${cards}</div>`;
}

export interface Fold {
  readonly id: string;
  readonly title: string;
  readonly content: Content;
  readonly isOpen?: boolean | undefined;
}

/** A row of titles, of which one at a time opens to its content. */
export function folds(all: readonly (Fold | undefined)[], ...links: readonly Content[]): Html {
  const present = all.filter((fold) => fold !== undefined);
  const row = html`${present.map(
    ({ id, title, content, isOpen }) =>
      html`<details id="${id}" name="${present[0]?.id}"${isOpen ? html` open` : undefined}><summary><h2>${title}</h2></summary><div>${content}</div></details>`,
  )}${links}`;
  return row.text === "" ? row : html`<section class="folded">${row}</section>`;
}

export function chips(names: readonly string[]): Html {
  return joined(
    names.map((name) => html`<span class="chip">${name}</span>`),
    " ",
  );
}

/** A box for the caveats that could change the reader's decision. */
export function notice(...paragraphs: readonly Content[]): Html | undefined {
  const present = paragraphs.filter(isPresent).map((each) => html`<p>${each}</p>`);
  return present.length === 0 ? undefined : html`<div class="notice" role="note">${present}</div>`;
}

/** An attribute with the space before it, or nothing if it has no value. */
export function attribute(name: string, value: string | number | undefined): Html | undefined {
  return value === undefined || value === "" ? undefined : html` ${name}="${value}"`;
}

function joined(items: readonly Content[], separator: string): Html {
  return html`${items.filter(isPresent).map((item, i) => [i > 0 ? separator : "", item])}`;
}

function isPresent(content: Content): boolean {
  return html`${content}`.text !== "";
}

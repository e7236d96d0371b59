/**
 * One HTML file that holds a page and the pages that it links to. The first page is plain markup, so it shows without
 * a script. The others are compressed, and reports/browser/pack.ts opens each in a frame when a link to it is followed.
 */
import { htmlDocument } from "../html/document.ts";
import { counted, listed } from "../html/format.ts";
import { command } from "../html/frame.ts";
import { embedded, Html, html, shortened, textOf } from "../html/html.ts";
import { packScript } from "../html/script.ts";
import { styleSheet } from "../html/style.ts";
import type { Tone } from "./origin.ts";
import { RUN_RECORD } from "./run.ts";

/** Linked pages that the file lacks, all for one reason. */
export interface LeftOut {
  /** Completes "3 pages were left out". */
  readonly why: string;
  readonly pages: readonly string[];
}

export interface PackParts {
  /** What the first page is about, such as "suite nightly". */
  readonly subject: string;
  /** The first page, as `forFrame` returns it. */
  readonly first: string;
  /** The results of `packedPage`. */
  readonly others: readonly Html[];
  /** The plans that the commands of the pages name. */
  readonly records: readonly Html[];
  readonly leftOut: readonly LeftOut[];
}

/** Values on a page are escaped, so this matches only markup. Scripts and styles are matched in order to skip them. */
const ANCHORS = /<(script|style)\b.*?<\/\1>|<a\s[^>]*>/gs;
const HREF = /\s(?:xlink:)?href="([^"]*)"/;
/** A command is the whole text of a `code` element, or the start of the lines that the viewer makes. */
const COMMANDS = /npx faultline (?<=(?:<code[^<>]*>| data-replay=")npx faultline )[^<>"]*/g;
/** The markup of `command`. Its groups are the label and the line. */
const BOXES = /<div class="command">(?:<span class="muted">([^<]*)<\/span>)?<code>([^<]*)<\/code>.*?<\/div>/g;
const FINDINGS = /<article class="finding .*?<\/article>/gs;
const FINDING_ID = /\sF-[0-9a-f]+\b/;

/** Without the base, a link such as `#scope` would load the whole file into the frame. */
const FRAME_HEAD = `<base href="about:srcdoc"><style>a:not([href]){color:inherit;text-decoration:none;cursor:default}</style>`;

const STYLE = `
html,body,main{height:100%}main{display:flex;flex-direction:column;max-width:none;padding:0}nav.top,main>footer{display:none}
#bar{display:flex;flex-wrap:wrap;gap:.2rem 1.2rem;padding:.4rem 1rem;font-size:.88rem;background:var(--panel);border-bottom:1px solid var(--line);overflow-wrap:anywhere}
#bar details[open]{flex-basis:100%;max-height:45vh;overflow:auto}#bar summary{color:var(--unknown)}#bar ul{margin:.2rem 0 .6rem}
#back:not([hidden])+span{display:none}
#pages{flex:1;position:relative}#pages iframe{position:absolute;width:100%;height:100%;border:0}
#pages iframe[hidden]{display:block;visibility:hidden}`;

export function renderPack({ subject, first, others, records, leftOut }: PackParts): string {
  const missing = leftOut.reduce((sum, { pages }) => sum + pages.length, 0);
  const lists = leftOut.map(
    (each) =>
      html`<p>${describeLeftOut(each)}:</p><ul>${each.pages.map((page) => html`<li>${page}</li>`)}</ul>`,
  );
  // With the record of its first page, the file can be given to `faultline repro` like the report of a run.
  const [record] =
    new RegExp(`<script type="text/plain" id="${RUN_RECORD}">[\\w+/=]*</script>`).exec(first) ?? [];
  const framed = first.replaceAll("&", "&amp;").replaceAll('"', "&quot;");
  return htmlDocument({
    title: titleOf(first),
    style: styleSheet([]) + STYLE,
    body: html`<div id="bar"><a id="back" href="#page=0" hidden>← Back to ${subject}</a><span class="muted">This file holds ${describeContents(subject, others.length)}.</span>
${others.length > 0 ? html`<noscript>The links to those pages need JavaScript.</noscript>` : undefined}
${missing > 0 ? html`<details id="left-out"><summary>${werePages(missing)} left out</summary>${lists}</details>` : undefined}</div>
<div id="pages"><iframe id="first-page" title="${subject}" srcdoc="${new Html(framed)}"></iframe></div>
${new Html(record ?? "")}${records}${others}`,
    script: new Html(packScript()),
  });
}

export function describeContents(subject: string, others: number): string {
  return others === 0 ? subject : `${subject} and ${counted(others, "linked page")}`;
}

export function describeLeftOut({ why, pages }: LeftOut): string {
  return `${werePages(pages.length)} left out ${why}`;
}

function werePages(count: number): string {
  return counted(count, "linked page was", "linked pages were");
}

/** `page` is a result of `forFrame`, and `number` is the one by which other pages refer to it. */
export function packedPage(number: number, page: string): Html {
  return embedded(`page-${number}`, page);
}

/** The addresses of the other files that a page links to. */
export function linksIn(page: string): string[] {
  return [...page.matchAll(ANCHORS)].flatMap(([tag]) => addressIn(tag) ?? []);
}

/**
 * Prepares a page for its frame. Each link to another file loses its address, so that no link can be dead. It gets the
 * number of its target instead, if `numberOf` knows one, and the script makes it a link again if that page is packed.
 */
export function forFrame(page: string, numberOf: (address: string) => number | undefined): string {
  const relinked = page.replace(ANCHORS, (tag) => {
    const address = addressIn(tag);
    if (address === undefined) return tag;
    const [, fragment] = address.split(/#(.*)/s);
    const reference = html`<a data-page="${numberOf(address) ?? "none"}"${fragment ? html` data-at="${fragment}"` : undefined}`;
    return reference.text + tag.slice("<a".length).replace(HREF, "");
  });
  return relinked.replace(/<head>|<html[^>]*>(?!\s*<head>)|$/i, (opening) => opening + FRAME_HEAD);
}

/** The command lines that a page shows. */
export function commandsIn(page: string): string[] {
  return [...new Set(page.match(COMMANDS))].map(textOf);
}

/** `lines` has the replacement of each command line that changes. */
export function withCommands(page: string, lines: ReadonlyMap<string, string>): string {
  return page
    .replace(FINDINGS, (card) => cardForRecipient(card, lines))
    .replace(COMMANDS, (markup) => html`${lines.get(textOf(markup)) ?? new Html(markup)}`.text);
}

/**
 * A command that tested a whole finding only repeats one run after its replacement, so it takes the label
 * of the command for that run. The note about the store names only the commands that still need the store.
 */
function cardForRecipient(card: string, lines: ReadonlyMap<string, string>): string {
  const boxes = [...card.matchAll(BOXES)].map(([, label = "", line = ""]) => ({
    label: textOf(label),
    line: textOf(line),
  }));
  const shown = new Set<string>();
  const needy = boxes
    .filter(({ line }) => !lines.has(line) && (FINDING_ID.test(line) || /plan\.json|report\.html/.test(line)))
    .map(({ label }) => `"${label}"`);
  const note = html`<p class="needs-store">${listed(needy)} ${needy.length === 1 ? "needs" : "need"} the sender's results folder.</p>`;
  return card
    .replace(BOXES, (box: string, _label: unknown, markup: string) => {
      const sent = lines.get(textOf(markup));
      if (sent === undefined) return box;
      if (shown.has(sent)) return "";
      shown.add(sent);
      const ofRun = boxes.find(({ line }) => lines.get(line) === sent && !FINDING_ID.test(line));
      return command(sent, ofRun?.label ?? "Run again").text;
    })
    .replace(/<p class="needs-store">.*?<\/p>/, () => (needy.length > 0 ? note.text : ""));
}

/** Undefined unless the link leads to another file. A report names a related run by its path in the store (see origin.ts). */
function addressIn(tag: string): string | undefined {
  if (!tag.startsWith("<a")) return undefined;
  const [href, run] = [HREF, /\sdata-run="([^"]*)"/].map((attribute) => attribute.exec(tag)?.[1]);
  if (run !== undefined)
    return `../../${textOf(run).split("/").map(encodeURIComponent).join("/")}/report.html`;
  return href === undefined || /^(#|data:)/.test(href) ? undefined : textOf(href);
}

export function titleOf(page: string): string {
  return shortened(textOf(/<title>(.*?)<\/title>/s.exec(page)?.[1] ?? "untitled"), 120);
}

/** The verdict in the header of a page. */
export function toneOfPage(page: string): Tone {
  return (/<header class="(valid|invalid)\b/.exec(page)?.[1] as Tone | undefined) ?? "unknown";
}

/** The page of a campaign: the answer, the findings and the tables, with the method behind a click. */
import type { Validity } from "../../core/checker.ts";
import type { Scope } from "../../core/scope.ts";
import { htmlDocument } from "../html/document.ts";
import { capital, lasting, minute } from "../html/format.ts";
import { type Bar, card, chips, folds, heading, type Tile, tiles } from "../html/frame.ts";
import { type Html, html } from "../html/html.ts";
import { abridged } from "../html/remedy.ts";
import { styleSheet } from "../html/style.ts";
import { PICTURE_STYLE } from "../picture/style.ts";
import { guaranteesOf } from "../scope/guarantees.ts";
import { scopeBox, scopeFold, scopeLink } from "../scope/section.ts";
import { type FindingCard, findingCards } from "./finding.ts";
import { foldOf, hasContent, type Section, sectionOf } from "./section.ts";
import { inline, type LinkTo, type Text } from "./text.ts";

/** "broken": a run could not be completed. */
export type Verdict = Validity | "broken";

export interface SummaryPage {
  /** What ran, such as "suite nightly". */
  readonly title: string;
  /** ISO 8601. */
  readonly started?: string;
  readonly seconds?: number;
  /** What took those `seconds`, if not the whole command. */
  readonly timed?: string;
  readonly verdict: Verdict;
  /** The word for the verdict, if it has another; "" for none. */
  readonly label?: string;
  /** What the campaign was asked, if its headline is an answer. */
  readonly question?: string;
  readonly headline: string;
  /** The lines under the headline. */
  readonly facts: readonly Text[];
  /** What the page shows below them, and the rules of its style sheet. */
  readonly figure?: Html | undefined;
  readonly style?: string;
  readonly sections?: readonly Section[];
  readonly scope: Scope | undefined;
  /** The top bar. By default, the title is the only breadcrumb. */
  readonly crumbs?: readonly Text[];
  readonly links?: readonly Text[];
  /** The main figures. A page that has them keeps the facts behind a click. */
  readonly tiles?: readonly (Tile | undefined)[];
  /** What the reader will most likely run or paste next. */
  readonly command?: string | undefined;
  /** Renders the page of a campaign that has a layout of its own. */
  readonly body?: (parts: BodyParts) => Html;
}

export interface BodyParts {
  readonly linkTo: LinkTo;
  readonly findings: readonly FindingCard[];
}

/** The colour of a verdict, or of the state of a cell or a run. */
export function toneOf(state: string): Validity {
  if (state === "valid" || state === "invalid") return state;
  return state === "broken" ? "invalid" : "unknown";
}

/** `result` begins the title of the browser's tab. */
export function summaryDocument(summary: SummaryPage, parts: BodyParts, result: string, bar?: Bar): string {
  const { title, crumbs = [title], links = [], style = "" } = summary;
  const linked = (text: Text): Html => html`<span>${inline(text, parts.linkTo)}</span>`;
  return htmlDocument({
    title: result === "" ? title : `${result}: ${title}`,
    style: styleSheet([]) + PICTURE_STYLE + style,
    bar: { crumbs: crumbs.map(linked), links: links.map(linked), ...bar },
    body: summaryBody(summary, parts),
  });
}

export function summaryBody(summary: SummaryPage, parts: BodyParts): Html {
  if (summary.body !== undefined) return summary.body(parts);
  const { verdict, facts, figure, scope } = summary;
  const { linkTo, findings } = parts;
  const sections = (summary.sections ?? []).filter(hasContent);
  const sentences = facts.map((fact) => html`<p class="fact">${inline(fact, linkTo)}</p>`);
  const hasTiles = summary.tiles?.some(Boolean);
  const about = html`${hasTiles ? undefined : sentences}${figure}`;
  const guarantees = verdict === "valid" ? guaranteesOf(scope) : [];
  const folded = [
    ...sections.filter(({ isFolded }) => isFolded).map((each) => foldOf(each, linkTo)),
    hasTiles && facts.length > 0 ? { id: "figures", title: "All figures", content: sentences } : undefined,
    scopeFold(scope),
  ];
  const isFailure = verdict === "invalid";
  // Of a failure, the reader wants to see the bug before the size of the search.
  const opening = [
    [tiles(summary.tiles ?? []), isFailure ? undefined : scopeBox(scope)],
    findingCards(findings, linkTo, { isFirstOpen: true }),
  ];
  return html`${headingOf(summary)}
${isFailure ? opening.reverse() : opening}
${about.text && card(about)}
${guarantees.length === 0 ? undefined : card(chips(guarantees), { title: "Guarantees that were checked" })}
${sections.filter(({ isFolded }) => !isFolded).map((each) => sectionOf(each, linkTo))}
${folds(folded)}`;
}

export function headingOf(summary: SummaryPage): Html {
  const { started, seconds, timed, verdict, label = verdict, question, headline, command, scope } = summary;
  return heading({
    tone: toneOf(verdict),
    label,
    question,
    headline: capital(abridged(headline, 400)),
    origin: [
      label && html`<b class="toned">${capital(label)}</b>`,
      started && `${minute(started)} UTC`,
      seconds ? `${timed ? `${timed} ` : ""}took ${lasting(seconds * 1e9)}` : undefined,
      scopeLink(scope),
    ],
    command,
  });
}

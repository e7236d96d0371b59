/** The page of a hunt: what it has found, where its time went, and which situations it has reached. */
import type { Omissions } from "../../core/scope.ts";
import { amount, counted, lasting, listed } from "../html/format.ts";
import { card, folds, tiles } from "../html/frame.ts";
import { type Html, html } from "../html/html.ts";
import { list } from "../html/list.ts";
import { caveatsOf } from "../scope/decisive.ts";
import { guaranteesOf } from "../scope/guarantees.ts";
import { scopeBox, scopeLists } from "../scope/section.ts";
import { findingCard, findingCards } from "./finding.ts";
import { type BodyParts, headingOf, type SummaryPage } from "./page.ts";
import { foldOf, hasContent, sectionOf } from "./section.ts";
import { SITUATIONS_STYLE, type SituationGroup, situationsFigure, situationsTile } from "./situations.ts";
import { inline } from "./text.ts";

/** Something on which a hunt has spent its time. */
export interface Expense {
  readonly title: string;
  readonly runs?: number;
  /** Undefined if it could not be measured. */
  readonly cpuSeconds?: number | undefined;
  readonly findings?: number;
}

export interface HuntPage {
  /** The ids of the findings that this hunt has shown, or that decide its verdict. The others are behind a click. */
  readonly own: ReadonlySet<string>;
  /** The omissions that may be on the first screen. */
  readonly caveats: Omissions;
  readonly expenses: readonly Expense[];
  readonly groups: readonly SituationGroup[];
}

export const HUNT_STYLE = `${SITUATIONS_STYLE}
.spent .listing td{padding-block:3px!important}.spent td.drawn{width:40%}
.spent i{display:block;height:10px;min-width:2px;border-radius:2px;background:var(--focus)}`;

export function huntBody(summary: SummaryPage, page: HuntPage, { linkTo, findings }: BodyParts): Html {
  const { verdict, scope, facts } = summary;
  const sections = (summary.sections ?? []).filter(hasContent);
  const own = findings.filter(({ id }) => page.own.has(id));
  const others = findings.filter((each) => !own.includes(each));
  const guarantees = verdict === "valid" ? guaranteesOf(scope) : [];
  const situations = situationsFigure(page.groups);
  const routine = caveatsOf(scope).others;
  const folded = [
    scope && {
      id: "scope",
      title: `What was checked${routine > 0 ? `, and ${counted(routine, "routine caveat")}` : ""}`,
      content: scopeLists(scope),
    },
    ...sections.filter(({ isFolded }) => isFolded).map((each) => foldOf(each, linkTo)),
    others[0] && {
      id: "earlier-findings",
      title: `${counted(others.length, "earlier finding")} that this hunt did not show`,
      content: others.map((each) => findingCard(each, linkTo, false)),
    },
    {
      id: "figures",
      title: "All figures",
      content: facts.map((fact) => html`<p class="fact">${inline(fact, linkTo)}</p>`),
    },
  ];
  return html`${headingOf({ ...summary, scope: undefined })}
${guarantees.length > 0 ? html`<p><b>Checked:</b> ${listed(guarantees)}.</p>` : undefined}
${findingCards(own, linkTo, { isFirstOpen: true })}
${sections.filter(({ isFolded }) => !isFolded).map((each) => sectionOf(each, linkTo))}
${scopeBox(page.caveats)}
${tiles([...(summary.tiles ?? []), situationsTile(page.groups)])}
${timeCard(page.expenses)}
${situations && card(situations, { id: "situations", title: "Which situations were reached" })}
${folds(folded)}`;
}

function timeCard(expenses: readonly Expense[]): Html | undefined {
  if (expenses.length === 0) return undefined;
  const total = expenses.reduce((sum, { cpuSeconds = Number.NaN }) => sum + cpuSeconds, 0);
  const [isTimed, hasFindings] = [total > 0, expenses.some(({ findings }) => findings)];
  const numbers = (...titles: string[]) => titles.map((title) => ({ title, isNumeric: true }));
  const rows = expenses.map(({ title, runs, cpuSeconds = 0, findings }) => {
    const share = Math.round((100 * cpuSeconds) / total);
    const time = [
      { content: lasting(cpuSeconds * 1e9), value: cpuSeconds },
      { content: `${share}%`, value: share },
    ];
    const cells = [
      title,
      ...(isTimed ? [html`<i style="width:${share}%"></i>`, ...time] : []),
      runs === undefined ? undefined : { content: amount(runs), value: runs },
      ...(hasFindings ? [findings ? html`<b class="toned invalid">${findings}</b>` : undefined] : []),
    ];
    return { cells };
  });
  const columns = [
    "Kind of work",
    ...(isTimed ? [{ title: "", isPicture: true, isMinor: true }, ...numbers("CPU time", "Share")] : []),
    ...numbers("Runs", ...(hasFindings ? ["Findings"] : [])),
  ];
  return card(html`<div class="spent">${list({ name: "kinds of work", columns, rows })}</div>`, {
    id: "time",
    title: "Where the time went",
    aside: isTimed
      ? `${lasting(total * 1e9)} of CPU time${expenses.every(({ runs }) => runs) ? " in the runs" : ""}`
      : undefined,
  });
}

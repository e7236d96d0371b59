/** The page of a night: the verdict, what is new, and a line for each test. */
import { capital } from "../html/format.ts";
import { card, folds, heading, notice, sideBySide, tiles } from "../html/frame.ts";
import { type Html, html } from "../html/html.ts";
import { scopeBox, scopeFold, scopeLink } from "../scope/section.ts";
import { type FindingCard, findingCards } from "../summary/finding.ts";
import type { BodyParts } from "../summary/page.ts";
import { foldOf, hasContent, sectionOf } from "../summary/section.ts";
import { inline } from "../summary/text.ts";
import { slowdownCharts, sparklinesOf, trendCharts } from "./charts.ts";
import type { Night, PastNight, Slowdowns } from "./night.ts";
import { testList } from "./tests.ts";

/** So many cards, boxes or rows of totals leave room for ten tests on the first screen. */
const ROOM = 2;

/** Draws the charts once. The result renders the page for each place from which its links have to work. */
export async function nightBody(night: Night): Promise<(parts: BodyParts) => Html> {
  const { tone, verdict, headline, origin, resume, totals, caveats, nights, tests, scope } = night;
  const sparklines = await sparklinesOf(tests.flatMap(({ figures }) => figures));
  const slowdowns = night.slowdowns ? [await slowdownCard(night.slowdowns, nights)] : [];
  const charts = await trendCharts(tests, nights);
  const pairs = charts.flatMap((_, i) => (i % 2 === 0 ? sideBySide(...charts.slice(i, i + 2)) : []));
  const trends = charts.length === 0 ? [] : [{ id: "trends", title: "Trends", content: pairs }];
  const sections = night.sections.filter(hasContent);
  return ({ linkTo, findings }) => {
    const news = [...findings, ...slowdowns];
    const boxes = [
      notice(...caveats.map((caveat) => inline(caveat, linkTo))),
      tone === "invalid" ? undefined : scopeBox(night.unstated),
    ].filter((box) => box !== undefined);
    // The totals give way to what is new.
    const [above, below] = news.length + boxes.length < ROOM ? [totals, []] : [[], totals];
    const most = Math.max(1, ROOM - boxes.length);
    return html`${heading({
      tone,
      label: verdict,
      headline: capital(headline),
      origin: [...origin.map((each) => inline(each, linkTo)), scopeLink(scope)],
      command: resume,
    })}
${findingCards(news, linkTo, { most })}
${boxes}
${tiles(above)}
${sections.filter(({ isFolded }) => !isFolded).map((each) => sectionOf(each, linkTo))}
${tests.length > 0 ? card(testList(night, sparklines, linkTo), { id: "tests" }) : undefined}
${tiles(below)}
${folds([scopeFold(scope), ...trends, ...sections.filter(({ isFolded }) => isFolded).map((each) => foldOf(each, linkTo))])}`;
  };
}

async function slowdownCard(slowdowns: Slowdowns, nights: readonly PastNight[]): Promise<FindingCard> {
  const { headline, when, fails, ranges, command, commands } = slowdowns;
  return {
    id: "",
    label: "slower",
    tone: fails ? "invalid" : "unknown",
    isProminent: true,
    headline,
    extent: when,
    commits: "",
    command,
    picture: html`${sideBySide(await slowdownCharts(slowdowns, nights))}<p><a href="#slowdowns">All figures, before and since</a></p>`,
    remarks: ranges,
    commands,
  };
}

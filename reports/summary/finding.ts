/** A finding as a card of two lines, which opens to its picture and its commands. */
import type { Validity } from "../../core/checker.ts";
import { capital, counted, listed } from "../html/format.ts";
import { attribute, command, folds } from "../html/frame.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { storedPicture } from "./stored-picture.ts";
import type { LinkTo, Span } from "./text.ts";

export interface FindingCard {
  readonly id: string;
  /** Its state in a word, such as "new" or "accepted". */
  readonly label: string;
  readonly tone: Validity;
  /** Whether the verdict depends on the finding. The other findings share one folded line. */
  readonly isProminent: boolean;
  readonly headline: string;
  /** How many runs showed it, and where. */
  readonly extent: string;
  /** With which commits it came; "" if that is not known. */
  readonly commits: string;
  /** The command that the closed card shows. */
  readonly command?: string | undefined;
  /** The path in the store of the smallest failing run's report. */
  readonly report?: string | undefined;
  /** The reports of other runs. A report that is missing gets no link. */
  readonly related?: readonly Span[];
  readonly picture?: Html | undefined;
  readonly remarks: readonly string[];
  readonly commands: readonly (readonly [name: string, line: string])[];
  /** What the commands need. */
  readonly requirement?: string | undefined;
  readonly script?: { readonly introduction: string; readonly text: string } | undefined;
}

interface Layout {
  readonly isFirstOpen?: boolean;
  /** How many cards are shown before the fold. A single further card is shown too. */
  readonly most?: number;
}

export function findingCards(
  all: readonly FindingCard[],
  linkTo: LinkTo,
  { isFirstOpen = false, most = Infinity }: Layout = {},
): Html {
  const first = all.filter(({ isProminent }) => isProminent).slice(0, most);
  const others = all.filter((each) => !first.includes(each));
  // A fold takes almost as much room as one card.
  const rest = others.length > 1 ? others : [];
  const shown = others.length > 1 ? first : [...first, ...others];
  const tally = [...new Set(rest.map(({ label }) => label))].map(
    (label) => `${rest.filter((each) => each.label === label).length} ${label}`,
  );
  const more = shown.length > 0 ? "more " : "";
  const fold = rest[0] && {
    id: "other-findings",
    title:
      tally.length === 1 && more === ""
        ? counted(rest.length, `${rest[0].label} finding`)
        : `${counted(rest.length, `${more}finding`)}: ${listed(tally)}`,
    content: rest.map((each) => findingCard(each, linkTo, false)),
  };
  return html`<div id="findings">${shown.map((each) => findingCard(each, linkTo, isFirstOpen && each === first[0]))}${folds([fold])}</div>`;
}

export function findingCard(finding: FindingCard, linkTo: LinkTo, isOpen: boolean): Html {
  const { id, label, tone, extent, commits, picture, remarks, commands, requirement, script } = finding;
  const report = finding.report && linkTo(finding.report);
  const title = capital(shortened(finding.headline, 240));
  const [purpose] = commands.find(([, line]) => line === finding.command) ?? [];
  const details = [
    picture && storedPicture(picture),
    remarks.map(paragraph),
    finding.related?.map(({ text, path }) => {
      const href = path && linkTo(path);
      return href && html`<p><a href="${href}">${text}</a></p>`;
    }),
    commands
      .filter(([, line]) => line !== finding.command)
      .map(([name, line]) => command(line, capital(name))),
    requirement && html`<p class="needs-store">${capital(requirement)}.</p>`,
    script &&
      html`<details><summary>Script</summary><p class="muted">${script.introduction}:</p><pre>${script.text}</pre></details>`,
  ];
  return html`<article class="finding ${tone}"${attribute("id", id)}>
<h2><span class="toned">${capital(label)}</span> ${report ? html`<a href="${report}">${title}</a>` : title}</h2>
<div class="byline"><div><p>${extent && `${capital(extent)}.`}</p>${paragraph(commits)}</div>${finding.command && command(finding.command, purpose && capital(purpose))}</div>
<details${isOpen ? html` open` : undefined}><summary>Details</summary>${details}</details>
</article>`;
}

function paragraph(remark: string): Html {
  return remark === "" ? html`` : html`<p>${capital(remark)}.</p>`;
}

/** What a search has reached, beside what it has never reached. */
import { amount } from "../html/format.ts";
import { shareTile, type Tile } from "../html/frame.ts";
import { type Html, html, shortened } from "../html/html.ts";

export interface Situation {
  readonly name: string;
  /** What the name means, or why the situation was never reached. */
  readonly note?: string | undefined;
  /** How often it was reached. Undefined if it was reached, but not counted. */
  readonly count: number | undefined;
}

export interface SituationGroup {
  readonly title: string;
  /** What the counts count, such as "runs". */
  readonly unit: string;
  readonly situations: readonly Situation[];
  /** Whether a low count is highlighted. */
  readonly warnsOfRare?: boolean;
}

/** Something that was used fewer times has met few of the other faults and operations. */
export const RARE = 20;
/** How many lines of a list show without a click, and how many characters a line may have. */
const MOST = { lines: 5, characters: 300 };

export const SITUATIONS_STYLE = `
.situations{display:grid;grid-template-columns:repeat(2,minmax(0,1fr));gap:0 36px}
.situations h3{display:flex;justify-content:space-between;gap:12px;margin:10px 0 2px}.situations h3 .muted{font-weight:400}
.situations ul{list-style:none;margin:0;padding:0}.situations summary{margin:2px 0;color:var(--muted)}
.situations li{display:flex;gap:12px;margin:0;padding:2px 0;border-top:1px solid var(--rule)}
.situations li>:first-child{flex:1;overflow:hidden;text-overflow:ellipsis;white-space:nowrap}
.situations li .muted{margin-left:6px}
.situations li>:nth-child(2){font-variant-numeric:tabular-nums;white-space:nowrap}
@media (width<=640px){.situations{display:block}.situations li>:first-child{white-space:normal}}`;

export function situationsTile(groups: readonly SituationGroup[]): Tile | undefined {
  const all = groups.flatMap(({ situations }) => situations);
  return shareTile(all.filter(({ count }) => count !== 0).length, all.length, "situations reached");
}

/** Undefined if there is no situation. */
export function situationsFigure(groups: readonly SituationGroup[]): Html | undefined {
  const rows = groups.filter(({ situations }) => situations.length > 0).map(rowOf);
  return rows.length === 0 ? undefined : html`<div class="situations">${rows}</div>`;
}

function rowOf({ title, unit, situations, warnsOfRare }: SituationGroup): Html {
  const never = situations.filter(({ count }) => count === 0);
  const reached = situations
    .filter(({ count }) => count !== 0)
    .sort((a, b) => (b.count ?? Number.MAX_VALUE) - (a.count ?? Number.MAX_VALUE));
  const figure = ({ count }: Situation): Html =>
    count !== undefined && warnsOfRare && count < RARE
      ? html`<b class="toned unknown">only ${count}</b>`
      : html`<span>${count === undefined ? "reached" : amount(count)}</span>`;
  const isCounted = reached.some(({ count }) => count !== undefined);
  const share =
    never.length > 0 && reached.length > 0
      ? html` <span class="muted">${reached.length} of ${situations.length}</span>`
      : undefined;
  const left = html`<h3><span>${title}${share}</span>${isCounted ? html`<span class="muted">${unit}</span>` : undefined}</h3>${linesOf(reached, figure)}`;
  const right = html`<h3><span class="toned unknown">${never.length} never reached</span></h3>${linesOf(never)}`;
  return html`<div>${left}</div><div>${never.length > 0 ? right : undefined}</div>`;
}

function linesOf(situations: readonly Situation[], figure?: (situation: Situation) => Html): Html {
  const lines = situations.map((each) => {
    const [name, note] = [each.name, each.note ?? ""].map((text) => shortened(text, MOST.characters));
    return html`<li><span title="${note || name}">${name}${note && html` <span class="muted">${note}</span>`}</span> ${figure?.(each)}</li>`;
  });
  // A fold takes as much room as one line.
  const rest = lines.length > MOST.lines + 1 ? lines.splice(MOST.lines) : [];
  return html`<ul>${lines}</ul>${rest.length > 0 ? html`<details><summary>${rest.length} more</summary><ul>${rest}</ul></details>` : undefined}`;
}

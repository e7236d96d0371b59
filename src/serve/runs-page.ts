/** The list of runs. */

import { setImmediate } from "node:timers/promises";
import { type Html, html, shortened } from "../../reports/html/html.ts";
import { abridged } from "../../reports/html/remedy.ts";
import { toneOf } from "../campaign/output/summary.ts";
import { quote } from "../run/repeat-line.ts";
import { begun, type ListedRun, type RunList, STATES } from "../store/run-list.ts";
import { address, notice, select } from "./layout.ts";

/** A search filter. A field that is missing or "" matches all runs. */
export interface Filter {
  readonly workload?: string;
  readonly verdict?: string;
  readonly system?: string;
  readonly place?: string;
  readonly bug?: string;
  /** Text to find in the headline, the summary, the name or the bug, ignoring case. */
  readonly text?: string;
}
export const FILTERS = ["workload", "verdict", "system", "place", "bug", "text"] as const;

export interface Choices {
  readonly systems: readonly string[];
  readonly places: readonly string[];
}

const PER_PAGE = 100;
/** How many runs are read before other requests get a turn. A search may have to read tens of thousands. */
const TURN = 20;

export async function runsPage(
  runs: RunList,
  filter: Filter,
  number: number,
  choices: Choices,
): Promise<Html> {
  const workloads = runs.workloads();
  if (workloads.length === 0)
    return notice(
      "No runs yet",
      html`${runs.store} holds no run. Make one, and load this page again:`,
      html`<code>npx faultline run --workload register --faults partition,kill --store ${quote(runs.store)}</code>`,
    );
  const skipped = (number - 1) * PER_PAGE;
  const shown: ListedRun[] = [];
  const shrunk: ListedRun[] = [];
  let matches = 0;
  let looked = 0;
  for (const run of runs.newest(filter.workload || undefined)) {
    if (++looked % TURN === 0) await setImmediate();
    if (!isWanted(run, filter)) continue;
    if (isBelowOriginal(run, runs, filter)) {
      shrunk.push(run);
      continue;
    }
    matches++;
    if (matches > skipped) shown.push(run);
    // One run more than fits shows that there is another page.
    if (shown.length > PER_PAGE) break;
  }
  const withShrunk = (run: ListedRun): Html[] => [
    row(run, false),
    ...shrunk
      .filter(({ original }) => original === `${run.workload}/${run.name}`)
      .map((each) => row(each, true)),
  ];
  const turn = (to: number): string =>
    `/runs/?${new URLSearchParams([...Object.entries(filter), ["page", String(to)]])}`;
  return html`<section>
<h1>Runs</h1>
<form class="controls" role="search">
${select("workload", "Workload", filter.workload, workloads)}
${select("verdict", "Verdict", filter.verdict, STATES)}
${select("system", "System", filter.system, choices.systems)}
${select("place", "Place", filter.place, choices.places)}
<label>Bug <input name="bug" size="12" value="${filter.bug}"></label>
<label>Text <input name="text" type="search" size="14" value="${filter.text}"></label>
<button>Filter</button>
</form>
${
  shown.length === 0
    ? html`<p>No run matches. <a href="/runs/">Show all</a></p>`
    : html`<div class="scroll"><table class="runs">
<thead><tr><th>Verdict</th><th>Run</th><th>Began (UTC)</th><th class="num">Seed</th><th>Where</th><th>Headline</th></tr></thead>
<tbody>${shown.slice(0, PER_PAGE).map(withShrunk)}</tbody></table></div>`
}
<p class="controls">
${number > 1 ? html`<a rel="prev" href="${turn(number - 1)}">Newer</a>` : undefined}
${shown.length > PER_PAGE ? html`<a rel="next" href="${turn(number + 1)}">Older</a>` : undefined}
</p>
</section>`;
}

/** A run is shrunk after it was made, so a list that has the original has met the shrunk run by then. */
function isBelowOriginal(run: ListedRun, runs: RunList, filter: Filter): boolean {
  const original = runs.originalOf(run);
  return original?.workload === run.workload && original.original === undefined && isWanted(original, filter);
}

function row(run: ListedRun, isShrunk: boolean): Html {
  const bug = run.bug === "" ? undefined : html`<br><span class="muted">bug ${shortened(run.bug, 60)}</span>`;
  return html`<tr class="${toneOf(run.state)}"><td><span class="badge ${toneOf(run.state)}">${run.state}</span></td>
<td class="narrow">${isShrunk ? "↳ " : ""}<a class="item" href="${address("runs", run.workload, run.name)}/">${isShrunk ? "shrunk" : run.workload}</a>${isShrunk ? undefined : bug}</td>
<td class="when">${begun(run.name)}</td><td class="num">${run.seed}</td>
<td class="narrow">${shortened(run.system, 40)}, ${shortened(run.place, 40)}</td><td class="value">${abridged(run.headline, 220)}</td></tr>
`;
}

function isWanted(run: ListedRun, { verdict, system, place, bug, text }: Filter): boolean {
  const has = (wanted: string | undefined, ...where: readonly string[]): boolean =>
    !wanted || where.some((words) => words.toLowerCase().includes(wanted.toLowerCase()));
  return (
    (!verdict || run.state === verdict) &&
    (!system || run.system === system) &&
    (!place || run.place === place) &&
    has(bug, run.bug) &&
    has(text, run.headline, run.summary, run.name, run.bug)
  );
}

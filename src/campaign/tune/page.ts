/** The page of a study: the answer and one chart, then the figures of each network. */
import type { Interval } from "../../../core/statistics.ts";
import { htmlDocument } from "../../../reports/html/document.ts";
import { type Html, html } from "../../../reports/html/html.ts";
import { styleSheet } from "../../../reports/html/style.ts";
import { CHART_STYLE, chart, TONES } from "./chart.ts";
import { answerFor, type Conclusion, figure, metricOf, type Rated } from "./conclusion.ts";
import { networksOf } from "./networks.ts";
import type { Study } from "./study.ts";

const STYLE = `header{overflow-wrap:anywhere}td.verdict{min-width:14rem;padding-left:1rem}th.verdict{padding-left:1rem}td:first-child{min-width:8rem}${CHART_STYLE}`;

export function renderTuning(conclusion: Conclusion): string {
  const { study, rated } = conclusion;
  const isAnswered = rated.some(({ standing }) => standing === "best");
  const picture = chart(conclusion);
  const seeds = Math.min(...rated.map(({ readings }) => readings.length));
  const body = html`
<header class="${study.goal === undefined ? "" : isAnswered ? "valid" : "invalid"}">
<h1>${study.question}</h1>
${study.networks.map((network) => answer(conclusion, network))}
<p class="muted">${objective(study)}${seeds} runs of each configuration, with the same seeds.</p>
</header>
${picture && html`<section>${picture}</section>`}
${study.networks.map((network) => section(conclusion, network))}
<section>
<h2>Method</h2>
${study.metrics.map((name) => html`<p><b>${name}</b> (${metricOf(name).unit}): ${metricOf(name).summary}.</p>`)}
<p class="muted">Figures are means over the seeds, with 95% confidence intervals (studentized bootstrap). A configuration is worse than the best if a paired permutation test says so, after Holm's correction. ◆ marks the Pareto front of the goal and the limited metrics.</p>
</section>`;
  return htmlDocument({ title: study.question, style: styleSheet([]) + STYLE, body });
}

function answer({ study, rated }: Conclusion, network: string): Html {
  const [choice, detail] = answerFor(study, rated, network);
  return html`<p>For ${network}: <b>${choice}</b>${detail}</p>`;
}

function objective({ goal, limits }: Study): string {
  if (goal === undefined) return "";
  const bounds = Object.entries(limits).map(([metric, limit]) => {
    const { unit, better } = metricOf(metric);
    return `${metric} ${better === "less" ? "≤" : "≥"} ${limit}${unit.startsWith("/") ? "" : " "}${unit}`;
  });
  const extreme = metricOf(goal).better === "less" ? "lowest" : "highest";
  return `Goal: the ${extreme} ${goal}${bounds.length > 0 ? ` with ${bounds.join(", ")}` : ""}. `;
}

function section({ study, rated }: Conclusion, network: string): Html {
  const own = rated.filter((each) => each.network === network);
  const shown = study.metrics.filter((metric) => own.some(({ figures }) => figures[metric] !== undefined));
  const hasVerdicts = own.some(({ standing }) => standing !== "measured");
  return html`<section>
<h2>${network}: ${networksOf(study).find(({ name }) => name === network)?.summary}</h2>
<div class="scroll"><table>
<thead><tr><th>Configuration</th>${shown.map((metric) => html`<th class="num">${metric} (${metricOf(metric).unit})</th>`)}${
    hasVerdicts ? html`<th class="verdict">Verdict</th>` : undefined
  }</tr></thead>
<tbody>
${own.map((each) => row(each, shown))}
</tbody></table></div>
</section>`;
}

function row({ setting, figures, standing, reason, pareto }: Rated, metrics: readonly string[]): Html {
  const verdict = html`<td class="verdict"><span class="badge ${TONES[standing]}">${standing}</span> ${reason}</td>`;
  return html`<tr><td>${setting}${pareto ? " ◆" : ""}</td>${metrics.map((metric) => cell(figures[metric]))}${
    standing === "measured" ? undefined : verdict
  }</tr>
`;
}

function cell(value: Interval | undefined): Html {
  if (value === undefined) return html`<td class="num"></td>`;
  return html`<td class="num">${figure(value.value)} <span class="muted">[${figure(value.low)}..${figure(value.high)}]</span></td>`;
}

/** The answer of a study as a page: what to set, what it costs, and what to keep away from. */
import type { Interval } from "../../core/statistics.ts";
import { type Chart, chartLook, drawn, type Spec } from "../../reports/charts/charts.ts";
import { htmlDocument } from "../../reports/html/document.ts";
import { Html, html } from "../../reports/html/html.ts";
import { styleSheet } from "../../reports/html/style.ts";
import { type Conclusion, figure, metricOf, type Rated, type Standing } from "./conclusion.ts";
import { networks } from "./study.ts";

const BADGES: { readonly [standing in Standing]: "valid" | "unknown" | "invalid" | undefined } = {
  best: "valid",
  "as good": "valid",
  worse: "unknown",
  doubtful: "unknown",
  bad: "invalid",
  measured: undefined,
};

export async function renderTuning(conclusion: Conclusion): Promise<string> {
  const { study, answer, rated } = conclusion;
  const { goal, limits } = study;
  const found = goal === undefined || rated.some(({ standing }) => standing === "best");
  const sections: Html[] = [];
  for (const network of study.networks) {
    const own = rated.filter((each) => each.network === network);
    const charts = chartsOf(conclusion, own);
    const svgs = await drawn(charts);
    const { summary } = networks.find(({ name }) => name === network) ?? { summary: "" };
    sections.push(html`<section>
<h2>${network}: ${summary}</h2>
${charts.map(
  ({ title, caption }, i) =>
    html`<figure><figcaption><b>${title}.</b> ${caption}</figcaption>${new Html(svgs[i] as string)}</figure>`,
)}
${table(conclusion, own)}
</section>`);
  }
  const wanted = Object.entries(limits).map(([metric, limit]) => {
    const { unit, better } = metricOf(metric);
    return `${metric} ${better === "less" ? "at most" : "at least"} ${limit} ${unit}`;
  });
  const seeds = Math.min(...rated.map(({ readings }) => readings.length));
  const body = html`
<header class="${found ? "valid" : "invalid"}">
<h1>${study.question}</h1>
<p>${answer}</p>
<p class="muted">${seeds} runs of each setting, with the same seeds for all.${
    goal === undefined
      ? ""
      : ` Wanted: the least ${goal}${wanted.length > 0 ? `, with ${wanted.join(", ")}` : ""}.`
  }</p>
</header>
${sections}
<section>
<h2>How to read this</h2>
<dl>${study.metrics.map((name) => html`<dt><b>${name}</b></dt><dd>${metricOf(name).unit} ${metricOf(name).summary}</dd>`)}</dl>
<p class="muted">Brackets hold the true mean in 95 of 100 such studies (studentized bootstrap). A setting is worse than the best if a permutation test of the differences, seed by seed, says so after Holm's correction. A diamond marks the Pareto front: no other setting is better in one of the figures that count without being worse in another.</p>
</section>`;
  return htmlDocument({ title: study.question, style: styleSheet([]), body });
}

function table({ study }: Conclusion, rated: readonly Rated[]): Html {
  const shown = study.metrics.filter((metric) => rated.some(({ figures }) => figures[metric] !== undefined));
  return html`<div class="scroll"><table>
<thead><tr><th>Setting</th>${shown.map((metric) => html`<th class="num">${metric}, ${metricOf(metric).unit}</th>`)}${
    study.goal === undefined ? undefined : html`<th>Verdict</th>`
  }</tr></thead>
<tbody>
${rated.map(({ setting, figures, standing, reason, pareto }) => {
  const badge = BADGES[standing];
  return html`<tr><td>${setting}${pareto ? " ◆" : ""}</td>${shown.map((metric) => cell(figures[metric]))}${
    badge === undefined ? undefined : html`<td><span class="badge ${badge}">${standing}</span> ${reason}</td>`
  }</tr>
`;
})}
</tbody></table></div>`;
}

function cell(value: Interval | undefined): Html {
  if (value === undefined) return html`<td class="num"></td>`;
  return html`<td class="num">${figure(value.value)}<br><span class="muted">[${figure(value.low)}..${figure(value.high)}]</span></td>`;
}

/** What is chosen by, each as intervals; of a study that only describes, all that was measured. */
function chartsOf({ study }: Conclusion, rated: readonly Rated[]): Chart[] {
  const { goal, limits, metrics } = study;
  const shown = goal === undefined ? metrics : [...new Set([goal, ...Object.keys(limits)])];
  return shown.flatMap((metric) => {
    const values = rated.flatMap(({ setting, standing, figures }) => {
      const known = figures[metric];
      if (known === undefined) return [];
      const { value, low, high } = known;
      const bounds = Number.isFinite(high - low)
        ? { low: Math.max(0, low), high }
        : { low: value, high: value };
      return [{ setting, standing, value, ...bounds }];
    });
    return values.length === 0 ? [] : [intervals(metric, values, limits[metric])];
  });
}

type Bar = { readonly setting: string; readonly standing: string } & {
  readonly [field in keyof Interval]: number;
};

function intervals(metric: string, values: readonly Bar[], limit: number | undefined): Chart {
  const { unit, summary } = metricOf(metric);
  const y: Spec = {
    field: "setting",
    type: "nominal",
    sort: null,
    title: null,
    axis: { labelLimit: 320 },
  };
  // Bad settings are worse by orders of magnitude; zero has its place on such an axis.
  const spread =
    Math.max(...values.map(({ high }) => high)) > 50 * Math.min(...values.map(({ value }) => value));
  const x = (field: string): Spec => ({
    field,
    type: "quantitative",
    title: unit,
    scale: spread ? { type: "symlog", constant: 0.1 } : { zero: true },
  });
  const color: Spec = {
    field: "standing",
    type: "nominal",
    legend: null,
    scale: {
      domain: Object.keys(BADGES),
      range: Object.values(BADGES).map((badge) => `var(--${badge ?? "ok"})`),
    },
  };
  const layer: Spec[] = [
    { mark: { type: "rule", strokeWidth: 2 }, encoding: { x: x("low"), x2: { field: "high" }, y, color } },
    { mark: { type: "point", filled: true, size: 70, opacity: 1 }, encoding: { x: x("value"), y, color } },
  ];
  if (limit !== undefined)
    layer.push({
      mark: { type: "rule", color: "var(--invalid)", strokeDash: [4, 3] },
      encoding: { x: { datum: limit } },
    });
  return {
    title: metric,
    caption: `${unit} ${summary}${limit === undefined ? "" : "; the dashed line is the limit"}`,
    spec: {
      ...chartLook,
      width: 600,
      height: 26 * values.length,
      data: { values: values as never },
      layer,
    },
  };
}

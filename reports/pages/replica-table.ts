/** The value of each node, for the keys on which the replicas of a run have diverged. */
import { CONVERGENCE } from "../../checkers/convergence/checker.ts";
import type { Difference } from "../../checkers/convergence/contrast.ts";
import { fields } from "../../core/history/fault-spans.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { literal } from "../explain/values.ts";
import { counted } from "../html/format.ts";
import { type Html, html } from "../html/html.ts";
import { table } from "../html/section.ts";

/** The table stands on the first screen, so it has a row for each node, and few columns. */
const MOST_KEYS = 6;

/** Undefined unless the replicas have diverged. */
export function replicaTable({ result }: Pick<FinishedRun, "result">): Html | undefined {
  const verdict = result?.verdicts.find(({ checker }) => checker === CONVERGENCE);
  const { differences, anomalies = null } = fields(verdict?.evidence ?? null);
  if (!Array.isArray(differences) || differences.length === 0) return undefined;
  const shown = (differences as readonly Difference[]).slice(0, MOST_KEYS);
  const nodes = [...new Set(shown.flatMap(({ values }) => Object.keys(values)))];
  const cellOf = (value: string | undefined): Html =>
    value === undefined ? html`<td class="muted">not read</td>` : html`<td><code>${value}</code></td>`;
  const rows = nodes.map(
    (node) => html`<tr><td>${node}</td>${shown.map(({ values }) => cellOf(values[node]))}</tr>\n`,
  );
  const heads = shown.map(({ key }) => (key === "" ? "Final value" : `Final value of ${literal(key)}`));
  const rest = Number(fields(anomalies)["diverged nodes"] ?? 0) - shown.length;
  return html`<div id="replicas">${table(["Node", ...heads], rows)}${
    rest > 0
      ? html`<p class="muted">The replicas also differ in ${counted(rest, "other key")}.</p>`
      : undefined
  }</div>`;
}

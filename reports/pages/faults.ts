/** The panel "Faults": what was injected, the evidence that it took effect, and how long service was interrupted. */

import { type FaultSpan, isUnconfirmed } from "../../core/history/fault-spans.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { type FaultSummary, injectionsOf, type NodeEnd } from "../../core/result.ts";
import { gapsIn, outagesByFaults, recoveriesIn, type Wait } from "../../core/timeline/gaps.ts";
import { describeSpan, faultName } from "../explain/fault-effects.ts";
import type { Scene } from "../explain/scene.ts";
import { at, lasting } from "../html/format.ts";
import { type Html, html, shortened, shown } from "../html/html.ts";
import { type Panel, panel, table } from "../html/section.ts";

const MOST_ROWS = 200;
const OF_PROBES =
  "Outage: the longest gap between two successful probes of one kind, from the start of the fault until the next fault. Recovery: the time from the end of the fault until every node had served each kind of probe, unless another fault was in force.";
const WITHOUT_PROBES = "To measure the outage of each fault, set probeInterval.";

export function faultsPanel(run: FinishedRun, scene: Scene, colourOf: (fault: string) => string): Panel {
  const { faults = [], nodeEnds = [] } = run.result ?? {};
  const healed = run.history.nemesis.some(({ f }) => f === "heal-all");
  const rows = faults.map(
    (summary) =>
      html`<tr><td><span class="swatch" style="background:${colourOf(summary.fault)}"></span>${faultName(summary.fault, scene.spans)}</td><td class="num">${summary.starts + (summary.failed ?? 0)}</td><td class="num">${injectionsOf(summary)}</td><td class="num">${uncountedOf(scene.spans, summary, healed) ? "not counted" : summary.hits}</td><td class="value">${evidence(scene.spans, summary, healed)}</td></tr>`,
  );
  return panel("faults", "Faults", [
    rows.length === 0
      ? html`<p>No fault was requested.</p>`
      : table(
          [
            "Fault",
            { numbers: "Attempts" },
            { numbers: "Took effect" },
            { numbers: "Visible effects" },
            "Evidence",
          ],
          rows,
        ),
    spanTable(run, scene),
    exitTable(nodeEnds),
  ]);
}

/** Effects are counted when a fault is healed: by itself, or with all others, if they were `healed`. */
function uncountedOf(
  spans: readonly FaultSpan[],
  summary: FaultSummary,
  healed: boolean,
): FaultSpan | undefined {
  if (healed || summary.hits > 0) return undefined;
  return spans.find(
    (span) => span.fault === summary.fault && span.refused === undefined && span.healed === null,
  );
}

function evidence(spans: readonly FaultSpan[], summary: FaultSummary, healed: boolean): string {
  const { fault, starts } = summary;
  if (starts === 0) return "never started in this run";
  if (summary.hits === 0 && summary.unfinished) return `did not finish: ${summary.unfinished}`;
  const done = spans.filter((span) => span.fault === fault && span.refused === undefined);
  const uncounted = uncountedOf(spans, summary, healed);
  if (uncounted !== undefined)
    return `never healed, so its effects were not counted: ${shown(uncounted.did, 160)}`;
  if (summary.hits === 0 && summary.obstacle) return `none: ${summary.obstacle}`;
  if (summary.hits === 0 && summary.unconfirmed)
    return "unconfirmed: its command succeeded, but nothing showed an effect";
  if (summary.hits === 0) return "none: it had no visible effect";
  const best = done.find((span) => (span.hits ?? 0) > 0);
  return best === undefined ? "" : shown(best.healed ?? best.did, 160);
}

function spanTable({ history }: FinishedRun, { spans, nodes }: Scene): Html | undefined {
  if (spans.length === 0) return undefined;
  const { probes } = history.columns;
  const injected = spans.filter(({ refused }) => refused === undefined).sort((a, b) => a.from - b.from);
  const columns = probes ? [outagesByFaults(gapsIn(probes), injected), recoveriesIn(probes, injected)] : [];
  const costsOf = (span: FaultSpan): Html[] =>
    columns.map((all) => html`<td class="num">${describeWait(all.find(({ fault }) => fault === span))}</td>`);
  const rows = spans
    .slice(0, MOST_ROWS)
    .map(
      (span) =>
        html`<tr${span.refused === undefined ? html` data-select="event=${span.index}"` : undefined}><td class="num">${at(span.from)}</td><td class="num">${span.isOpen ? "never healed" : at(span.until)}</td><td>${faultName(span.fault, [span])}</td><td class="text">${shortened(describeSpan(span, nodes), 400)}</td><td class="num">${isUnconfirmed(span) ? "unconfirmed" : (span.hits ?? "")}</td>${costsOf(span)}</tr>`,
    );
  const numbers = ["Effects", ...(probes ? ["Outage", "Recovery"] : [])].map((name) => ({ numbers: name }));
  return html`<details><summary>Every injection (${spans.length})</summary><p class="muted">${probes ? OF_PROBES : WITHOUT_PROBES}</p>${table([{ numbers: "From" }, { numbers: "To" }, "Fault", "What it did", ...numbers], rows)}</details>`;
}

function describeWait(wait: Wait | undefined): string | undefined {
  return wait && `${wait.isUnfinished ? "at least " : ""}${lasting(wait.until - wait.from)}`;
}

function exitTable(ends: readonly NodeEnd[]): Html | undefined {
  if (ends.length === 0) return undefined;
  const rows = ends
    .slice(0, MOST_ROWS)
    .map(
      ({ time, node, kind, reason }) =>
        html`<tr><td class="num">${at(time)}</td><td>${node}</td><td>${kind}</td><td class="value">${shortened(reason, 600)}</td></tr>`,
    );
  return html`<h3>Nodes that crashed or exited</h3>${table([{ numbers: "Time" }, "Node", "How", "Reason"], rows)}`;
}

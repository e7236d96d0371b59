/** The panel "Coverage": what a run could have found at all. */
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { faultName } from "../explain/fault-effects.ts";
import type { Scene } from "../explain/scene.ts";
import { counted } from "../html/format.ts";
import { type Content, type Html, html } from "../html/html.ts";
import { type Panel, panel, table } from "../html/section.ts";
import { exercised, type Outcomes } from "./coverage.ts";

export function coveragePanel(run: FinishedRun, scene: Scene): Panel | undefined {
  const { faults, rows, missing } = exercised(run.history.client, scene.spans);
  if (rows.length === 0) return undefined;
  const untested = missing.map(
    ({ f, fault, tried }) =>
      `${f} under ${faultName(fault, scene.spans)} (${tried ? "never succeeded" : "never tried"})`,
  );
  return panel("exercise", "Coverage", [
    html`<p class="muted">Operations by the faults that were active while they ran; one may count in several columns.</p>`,
    table(
      [
        "Function",
        ...faults.map((fault) => ({ numbers: fault === "" ? "no fault" : faultName(fault, scene.spans) })),
      ],
      rows.map(
        ({ f, cells }) =>
          html`<tr><td>${f}</td>${cells.map((cell) => html`<td class="num">${outcomes(cell)}</td>`)}</tr>`,
      ),
    ),
    untested.length === 0 ? undefined : html`<p>Not covered: ${untested.join(", ")}.</p>`,
    reached(run.result?.reached ?? {}),
  ]);
}

function outcomes({ ok, fail, info }: Outcomes): Content {
  if (ok + fail + info === 0) return html`<span class="toned unknown">none</span>`;
  const others = Object.entries({ fail, info }).filter(([, count]) => count > 0);
  return html`${ok} ok${others.map(([type, count]) => html`<br><span class="muted">${count} ${type}</span>`)}`;
}

function reached(counts: { readonly [point: string]: number }): Html | undefined {
  const rows = Object.entries(counts).map(
    ([point, count]) => html`<tr><td>${point}</td><td class="num">${count}</td></tr>`,
  );
  if (rows.length === 0) return undefined;
  return html`<details><summary>${counted(rows.length, "coverage point")} reached</summary>${table(["Event inside the cluster", { numbers: "Times" }], rows)}</details>`;
}

/** The section "Details": the operations, tables and logs that go with a violation. */

import type { FinishedRun } from "../../core/finished-run.ts";
import type { Operation } from "../../core/history/history.ts";
import { counterexample } from "../certificate/counterexample.ts";
import type { Table } from "../explain/explainer.ts";
import type { Story } from "../explain/story.ts";
import { watchWords } from "../explain/watches.ts";
import { at } from "../html/format.ts";
import { type Content, type Html, html, shortened, shown } from "../html/html.ts";
import { section } from "../html/section.ts";
import { cycleFigure } from "../picture/cycle.ts";
import { memberLogs } from "./node-logs.ts";
import { watchTable } from "./watch-table.ts";

export function storySection(run: FinishedRun, story: Story): Html {
  const { anomaly, verdict, chapters, witness, rest, certificate } = story;
  const { history } = run;
  const beside = watchTable(history, verdict, anomaly);
  const logged = memberLogs(run, witness);
  const crash = run.result?.nodeEnds.find(({ kind }) => kind === "crash");
  const parts: (readonly [title: string, content: Content])[] = [
    ["Witness", witness.length === 0 ? undefined : operationTable(run, story, witness)],
    ["Cycle", cycleFigure(history, verdict, anomaly, { hasPicture: !story.finding.cycle })],
    ["Delivered events and the log", beside],
    ...chapters.map(
      ({ title, sentences }) =>
        [title, sentences.map((each) => html`<p>${shortened(each, 2_000)}</p>`)] as const,
    ),
    [
      `Stack of ${crash?.node}`,
      crash?.stack?.length
        ? html`<pre>${[shortened(crash.reason, 2_000), ...crash.stack].join("\n    at ")}</pre>`
        : undefined,
    ],
    [
      witness.length === 0 ? "Operations" : "Other operations",
      rest.length === 0 ? undefined : operationTable(run, story, rest),
    ],
    ...(story.tables ?? []).map((each) => [each.title, explainedTable(each)] as const),
    ["Why no order fits", certificate && counterexample(certificate, "story")],
    ["Node logs at the time", logged],
  ];
  return section(
    "story",
    "Details",
    parts.map(([title, content]) => content && html`<h3>${title}</h3>${content}`),
  );
}

function explainedTable({ note, columns, rows }: Table): Html | undefined {
  const [first] = rows;
  if (first === undefined) return undefined;
  const cell = (value: Table["rows"][number][number]): Html =>
    Array.isArray(value)
      ? html`<td>${value.map((line) => html`<div>${line}</div>`)}</td>`
      : html`<td class="${typeof value === "number" ? "num" : "value"}">${value}</td>`;
  return html`${note === undefined ? undefined : html`<p class="muted">${note}</p>`}
<div class="scroll"><table class="explained"><thead><tr>${columns.map((name, i) => (typeof first[i] === "number" ? html`<th class="num">${name}</th>` : html`<th>${name}</th>`))}</tr></thead><tbody>${rows.map((row) => html`<tr>${row.map(cell)}</tr>`)}</tbody></table></div>`;
}

const MOST_WITNESSES = 40;

function operationTable(
  { history }: FinishedRun,
  { anomaly, verdict: { checker }, column }: Story,
  operations: readonly Operation[],
): Html {
  const left = operations.length - MOST_WITNESSES;
  const places = operations.slice(0, MOST_WITNESSES).map((op) => column?.of(op));
  const isPlaced = places.some((place) => place !== undefined);
  return html`<div class="scroll"><table><thead><tr><th class="num">Invoked</th><th class="num">Completed</th><th>Process</th><th>Node</th><th>Operation</th><th>Result</th>${isPlaced ? html`<th>${column?.title}</th>` : undefined}<th></th></tr></thead><tbody>
${operations.slice(0, MOST_WITNESSES).map((op, i) => {
  const watch = checker === "watch" ? watchWords(history, anomaly, op) : undefined;
  const asked =
    watch === undefined
      ? `${op.key === undefined ? "" : ` ${shortened(op.key, 80)}`}${op.input === null ? "" : ` ${shown(op.input, 300)}`}`
      : ` ${shortened(watch.asked.join("; "), 400)}`;
  const answer =
    watch === undefined
      ? op.type === "ok"
        ? shown(op.output, 300, String(anomaly.facts?.key ?? ""))
        : `${op.type}: ${shortened(op.error, 160)}`
      : watch.received.map((line) => html`<div>${shortened(line, 200)}</div>`);
  return html`<tr><td class="num">${at(op.invokeTime)}</td><td class="num">${Number.isFinite(op.completeTime) ? at(op.completeTime) : "never"}</td><td>${op.process}</td><td>${op.node ?? ""}</td>
<td class="value mono">${op.f}${asked}</td><td class="value mono">${answer}</td>${isPlaced ? html`<td>${places[i] ?? ""}</td>` : undefined}<td>${jump(op.invokeIndex, "show")}</td></tr>`;
})}</tbody></table></div>${left > 0 ? html`<p class="muted">and ${left} more.</p>` : undefined}`;
}

/** A button that shows an event of the history in the timeline. */
export function jump(index: number, text: string): Html {
  return html`<button type="button" class="plain" data-jump="${index}">${text}</button>`;
}

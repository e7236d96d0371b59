/** The panel "Details": the operations and tables that go with a violation. */

import { familyOf } from "../../core/checker.ts";
import type { Operation } from "../../core/history/history.ts";
import { IDLE } from "../../core/history/op.ts";
import { CRASH } from "../../core/result.ts";
import { describeContrasts } from "../explain/contrasts.ts";
import { afterLoss, lossBefore } from "../explain/crash.ts";
import type { Explainer, Table } from "../explain/explainer.ts";
import { describeSpan } from "../explain/fault-effects.ts";
import { definitionOf } from "../explain/guarantees.ts";
import { statementOf } from "../explain/headline.ts";
import type { Story } from "../explain/story.ts";
import { faultsUpTo } from "../explain/suspects.ts";
import { watchWords } from "../explain/watches.ts";
import { at, sentence } from "../html/format.ts";
import { type Content, type Html, html, shortened, shown } from "../html/html.ts";
import { type Panel, panel, table } from "../html/section.ts";
import { cycleFigure } from "../picture/cycle.ts";
import { logsPicture } from "../picture/logs.ts";
import { watchTable } from "./watch-table.ts";

const MOST_FAULTS = 6;
const MOST_ENTRIES = 20;

/** Of a history that others recorded, it is not known what their faults did, or that there were none. */
export function storyPanel(story: Story, glossary: Explainer["anomalies"], areFaultsKnown: boolean): Panel {
  const { run, anomaly, verdict, witness, rest, own } = story;
  const { history } = run;
  const crash = run.result?.nodeEnds.find(({ kind }) => kind === "crash");
  const loss = crash && lossBefore(crash, story.scene);
  const paragraphs = (sentences: readonly string[] = []): Content =>
    sentences.length === 0 ? undefined : sentences.map((each) => html`<p>${shortened(each, 2_000)}</p>`);
  const parts: (readonly [title: string, content: Content])[] = [
    ["Witness", operationTable(story, witness)],
    ["Logs", story.logs && logsPicture(story.logs, story.scene, MOST_ENTRIES)],
    ["Cycle", cycleFigure(history, verdict, anomaly, { hasPicture: story.form !== "ring" })],
    ["Delivered events and the log", watchTable(history, verdict, anomaly)],
    ["What the checker found", paragraphs(own.observed ?? [sentence(anomaly.explanation)])],
    ["Faults", paragraphs(areFaultsKnown ? faults(story) : [])],
    ["Inside the cluster", paragraphs(own.causes)],
    ["Consequences", paragraphs(own.effects)],
    ["What it depends on", paragraphs(describeContrasts(run, witness))],
    ["State of the nodes", paragraphs(own.beliefs)],
    [
      `Guarantee: ${anomaly.guarantee}`,
      paragraphs(own.guarantee ?? [definitionOf(anomaly.guarantee) ?? []].flat()),
    ],
    ["Other anomalies", paragraphs(others(story, glossary))],
    ["Configuration", paragraphs(own.setting)],
    ["Before the crash", paragraphs(loss && [`${loss.node} crashed${afterLoss(loss)} at ${at(loss.time)}.`])],
    [
      `Stack of ${crash?.node}`,
      crash?.stack?.length
        ? html`<pre>${[shortened(crash.reason, 2_000), ...crash.stack].join("\n    at ")}</pre>`
        : undefined,
    ],
    [witness.length === 0 ? "Operations" : "Other operations", operationTable(story, rest)],
    ...(own.tables ?? []).map((each) => [each.title, explainedTable(each)] as const),
  ];
  return panel(
    "story",
    "Details",
    parts.map(([title, content]) => content && html`<h3>${title}</h3>${content}`),
  );
}

/** The suspects, and other faults of the window as far as there is room. */
function faults(story: Story): string[] {
  const { run, scene, window } = story;
  if (run.history.nemesis.every(({ f }) => f === IDLE)) return ["The nemesis injected no fault."];
  const spans = [
    ...story.faults.map(({ fault }) => fault),
    ...faultsUpTo(story).filter(({ until }) => until >= window.from),
  ];
  return [...new Map(spans.map((span) => [span.index, span])).values()]
    .slice(0, MOST_FAULTS)
    .sort((a, b) => a.from - b.from)
    .map(
      (span) =>
        `From ${at(span.from)}${span.isOpen ? ", never healed" : ` to ${at(span.until)}`}: ${describeSpan(span, scene.nodes)}.`,
    );
}

/** The first anomaly of each other name. That a crashed node does not serve is no other anomaly. */
function others({ run, anomaly, own }: Story, glossary: Explainer["anomalies"]): string[] {
  return (run.result?.verdicts ?? [])
    .filter(({ validity, checker }) => validity === "invalid" && !own.covers?.includes(checker))
    .flatMap(({ checker, anomalies: all }) =>
      all
        .filter(({ name }, i) => name !== anomaly.name && all.findIndex((other) => other.name === name) === i)
        .filter(({ guarantee }) => anomaly.name !== CRASH || familyOf(guarantee) !== "liveness")
        .map((other) => {
          const { title, clause } = statementOf(other, glossary);
          return `${title}: ${clause} (checker ${checker}).`;
        }),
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
<div class="explained">${table(
    columns.map((name, i) => (typeof first[i] === "number" ? { numbers: name } : name)),
    rows.map((row) => html`<tr>${row.map(cell)}</tr>`),
  )}</div>`;
}

const MOST_WITNESSES = 40;

function operationTable(
  { run: { history }, anomaly, verdict: { checker }, own: { column } }: Story,
  operations: readonly Operation[],
): Html | undefined {
  if (operations.length === 0) return undefined;
  const left = operations.length - MOST_WITNESSES;
  const places = operations.slice(0, MOST_WITNESSES).map((op) => column?.of(op));
  const isPlaced = places.some((place) => place !== undefined);
  const columns = [{ numbers: "Invoked" }, { numbers: "Completed" }, "Client", "Node", "Operation", "Result"];
  const rows = operations.slice(0, MOST_WITNESSES).map((op, i) => {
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
  });
  return html`${table([...columns, ...(isPlaced && column ? [column.title] : []), ""], rows)}${left > 0 ? html`<p class="muted">and ${left} more.</p>` : undefined}`;
}

/** A button that shows an event of the history in the lanes. */
export function jump(index: number, text: string): Html {
  return html`<button type="button" class="plain" data-select="event=${index}">${text}</button>`;
}

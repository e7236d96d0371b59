/** The panel "Checkers": every verdict with its reason, and every anomaly with its proof. */

import { attempt } from "../../core/attempt.ts";
import type { Anomaly, Excused, Verdict } from "../../core/checker.ts";
import { excusesClause } from "../../core/result/excused.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { sumOf } from "../../core/statistics.ts";
import { certify } from "../certificate/certificate.ts";
import { witnessOf } from "../explain/incident.ts";
import { amount, operationName } from "../html/format.ts";
import { type Content, type Html, html, shortened } from "../html/html.ts";
import { type Panel, panel, table } from "../html/section.ts";
import { cycleFigure } from "../picture/cycle.ts";
import { violationCounts } from "../violation-counts.ts";
import { jump } from "./story.ts";

const MOST_ANOMALIES = 20;

/** `notes` say how a foreign history was read; `omit` gets a sentence for each proof that could not be made. */
export function checkersPanel(
  run: FinishedRun,
  notes: readonly string[] | undefined,
  omit: (sentence: string) => void,
): Panel {
  const evidence = (verdict: Verdict, anomaly: Anomaly): Content =>
    attempt(
      `the proof of ${anomaly.name}`,
      () => [witnessLinks(run, anomaly), proofs(run, verdict, anomaly)],
      omit,
    );
  return panel("checkers", "Checkers", [
    notes?.map((note) => html`<p>${shortened(note, 1_000)}</p>`),
    verdictTable(run, evidence),
  ]);
}

type EvidenceOf = (verdict: Verdict, anomaly: Anomaly) => Content;

function withExcuses(reason: string, excused: readonly Excused[]): string {
  const clauses = excused.flatMap((each) => excusesClause(each) ?? []);
  return [reason, ...clauses.filter((clause) => !reason.includes(clause))].join("; ");
}

/** The verdicts and their anomalies, from the result alone. */
export function verdictTable({ result }: FinishedRun, evidence?: EvidenceOf): Content {
  const verdicts = result?.verdicts ?? [];
  const rows = verdicts.map(
    ({ validity, checker, reason, checked, excused = [] }) =>
      html`<tr><td>${verdictBadge(validity)}</td><td>${checker}</td><td class="text">${shortened(withExcuses(reason, excused), 1_000)}</td><td class="num">${checked}</td></tr>`,
  );
  return [
    rows.length === 0
      ? html`<p>No checker has run.</p>`
      : table(["Verdict", "Checker", "Reason", { numbers: "Checked" }], rows),
    verdicts.map((verdict) => anomalyList(verdict, evidence)),
  ];
}

export function verdictBadge(validity: string): Html {
  return html`<span class="toned ${validity === "valid" || validity === "invalid" ? validity : "unknown"}">${validity}</span>`;
}

function anomalyList(verdict: Verdict, evidence?: EvidenceOf): Html | undefined {
  const { checker, anomalies } = verdict;
  if (anomalies.length === 0) return undefined;
  const counts = violationCounts(verdict);
  const kinds = counts.map(({ name, count, isLeast }) => (isLeast ? name : `${name} (${amount(count)})`));
  const isWhole =
    anomalies.length <= MOST_ANOMALIES && sumOf(counts.map(({ count }) => count)) === anomalies.length;
  return html`<details><summary>${checker}: ${shortened(kinds.join(", "), 300)}</summary><ol class="anomalies">
${anomalies.slice(0, MOST_ANOMALIES).map((anomaly) => html`<li><b>${anomaly.name}</b> <span class="muted">(${anomaly.guarantee})</span><br>${shortened(anomaly.explanation, 2_000)}${evidence?.(verdict, anomaly)}</li>`)}</ol>${isWhole ? undefined : html`<p class="muted">These are only examples.</p>`}</details>`;
}

function witnessLinks(run: FinishedRun, anomaly: Anomaly): Content {
  const witness = witnessOf(run, anomaly).slice(0, 12);
  return witness.length === 0
    ? undefined
    : html`<br>${witness.map((op) => html`${jump(op.invokeIndex, `${operationName(op.f)} of client ${op.process}`)} `)}`;
}

/** The proofs, both readable and machine-checkable. */
function proofs({ history }: FinishedRun, verdict: Verdict, anomaly: Anomaly): Content {
  const certificate = certify(history, verdict, anomaly);
  const parts = {
    Cycle: cycleFigure(history, verdict, anomaly),
    Certificate:
      certificate &&
      html`<p>A second program, independent of this checker, has tried every order of these operations, and none explains their results: ${certificate.operations.map(({ name }) => name).join("; ")}.</p><pre>${JSON.stringify(certificate)}</pre>`,
  };
  return Object.entries(parts).map(
    ([title, part]) => part && html`<details><summary>${title}</summary>${part}</details>`,
  );
}

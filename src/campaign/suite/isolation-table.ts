/** Database × level × anomaly, as the trials of a suite's cells with the workload `isolation` measured it. */
import type { Tally } from "../../../checkers/isolation/checker.ts";
import { PHENOMENA, type Phenomenon } from "../../../checkers/isolation/phenomena.ts";
import { type Html, html } from "../../../reports/html/html.ts";
import type { Cell } from "./suite.ts";
import type { Trial } from "./trial.ts";

/** "violation" means that the anomaly occurred although the level rules it out. */
export type Measured = "occurs" | "violation" | "prevented" | "not exercised";

export interface IsolationRow {
  readonly cell: string;
  /** The name of the cell's matrix. */
  readonly database: string;
  /** What is special about the cell. */
  readonly level: string;
  /** With how many probes ended in each way. */
  readonly anomalies: {
    readonly [name in Phenomenon]: { readonly result: Measured } & Omit<Tally, "allowed">;
  };
}

export function isolationTable(cells: readonly Cell[], trials: readonly Trial[]): readonly IsolationRow[] {
  return cells
    .filter(({ plan }) => plan.workload === "isolation")
    .map(({ id, matrix }) => {
      const own = trials.filter(({ cell }) => cell === id);
      const tallies = (name: Phenomenon): Tally[] => own.flatMap(({ phenomena }) => phenomena?.[name] ?? []);
      const anomalies = Object.fromEntries(PHENOMENA.map((name) => [name, measured(tallies(name))]));
      const level = id.slice(matrix.length + 2).replace(/\S+\.isolation=/, "") || "default";
      return { cell: id, database: matrix, level, anomalies: anomalies as IsolationRow["anomalies"] };
    });
}

function measured(tallies: readonly Tally[]): IsolationRow["anomalies"][Phenomenon] {
  const sum = (outcome: Exclude<keyof Tally, "allowed">): number =>
    tallies.reduce((total, tally) => total + tally[outcome], 0);
  const counts = {
    occurred: sum("occurred"),
    aborted: sum("aborted"),
    blocked: sum("blocked"),
    isolated: sum("isolated"),
  };
  const result = (): Measured => {
    if (tallies.some(({ occurred, allowed }) => occurred > 0 && !allowed)) return "violation";
    if (counts.occurred > 0) return "occurs";
    return counts.aborted + counts.blocked + counts.isolated > 0 ? "prevented" : "not exercised";
  };
  return { result: result(), ...counts };
}

const MARKS: { readonly [result in Measured]: string } = {
  occurs: "yes",
  violation: "YES!",
  prevented: "no",
  "not exercised": "?",
};
const LEGEND: { readonly [result in Measured]: string } = {
  occurs: "it occurred, as the level allows",
  prevented: "it was provoked, and prevented",
  violation: "it occurred, although the level rules it out",
  "not exercised": "not exercised",
};

/** The legend of the marks that the table has. */
export function isolationLegend(rows: readonly IsolationRow[]): string {
  const shown = new Set<string>(
    rows.flatMap(({ anomalies }) => PHENOMENA.map((name) => anomalies[name].result)),
  );
  return Object.entries(LEGEND)
    .filter(([result]) => shown.has(result))
    .map(([result, meaning]) => `${MARKS[result as Measured]}: ${meaning}`)
    .join("; ");
}

/** For a terminal: each database above its levels, and names of anomalies on two lines. */
export function isolationLines(
  rows: readonly IsolationRow[],
  paint: (mark: string, result: Measured) => string,
): readonly string[] {
  const first = Math.max(...rows.map(({ level }) => level.length)) + 4;
  const columns = PHENOMENA.map((name) => {
    const [top = "", ...rest] = name.split(" ");
    const bottom = rest.join(" ");
    return { name, top, bottom, width: Math.max(top.length, bottom.length) + 2 };
  });
  const line = (head: string, text: (column: (typeof columns)[number]) => string): string =>
    `${head.padEnd(first)}${columns.map(text).join("")}`.trimEnd();
  return [
    line("", ({ top, width }) => top.padEnd(width)),
    line("", ({ bottom, width }) => bottom.padEnd(width)),
    ...rows.flatMap(({ database, level, anomalies }, i) => [
      ...(database === rows[i - 1]?.database ? [] : [database]),
      line(`  ${level}`, ({ name, width }) => {
        const { result } = anomalies[name];
        return paint(MARKS[result], result) + " ".repeat(width - MARKS[result].length);
      }),
    ]),
    isolationLegend(rows),
  ];
}

/** `text` keeps a name in its cell. */
export function isolationMarkdown(
  rows: readonly IsolationRow[],
  text: (name: string) => string,
): readonly string[] {
  const line = (cells: readonly string[]): string => `| ${cells.join(" | ")} |`;
  return [
    line(["Database", "Level", ...PHENOMENA]),
    `|${"---|".repeat(2 + PHENOMENA.length)}`,
    ...rows.map(({ database, level, anomalies }) =>
      line([text(database), text(level), ...PHENOMENA.map((name) => MARKS[anomalies[name].result])]),
    ),
  ];
}

export function isolationSection(rows: readonly IsolationRow[]): Html {
  return html`<section>
<h2>Anomalies by isolation level</h2>
<div class="scroll"><table>
<thead><tr><th>Database</th><th>Level</th>${PHENOMENA.map((name) => html`<th>${name}</th>`)}</tr></thead>
<tbody>
${rows.map(
  ({ database, level, anomalies }) =>
    html`<tr><td>${database}</td><td>${level}</td>${PHENOMENA.map((name) => htmlCell(anomalies[name]))}</tr>
`,
)}
</tbody></table></div>
<p class="muted">The database aborted one of the two transactions, blocked one until the other ended, or ran both and kept them isolated.</p>
</section>`;
}

function htmlCell({ result, ...counts }: IsolationRow["anomalies"][Phenomenon]): Html {
  if (result === "not exercised") return html`<td class="muted">${result}</td>`;
  if (result !== "prevented")
    return html`<td><span class="badge ${result === "occurs" ? "unknown" : "invalid"}">${result}</span></td>`;
  const how = Object.entries(counts).flatMap(([way, count]) => (count > 0 ? [way] : []));
  return html`<td>${result}<br><span class="muted">${how.join(", ")}</span></td>`;
}

/** The list of a night's tests. Each test takes one line, which opens to its details. */
import type { Validity } from "../../core/checker.ts";
import type { Nanos } from "../../core/history/op.ts";
import { amount, capital, counted, lasting } from "../html/format.ts";
import { attribute, chips, mark } from "../html/frame.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { type ListCell, type ListColumn, list } from "../html/list.ts";
import { inline, type LinkTo } from "../summary/text.ts";
import { measuredIn, type Sparklines } from "./charts.ts";
import type { Night, NightTest, PastNight, TestResult } from "./night.ts";

const TONES: { readonly [result in TestResult]?: Validity } = {
  failed: "invalid",
  error: "invalid",
  inconclusive: "unknown",
  "not run": "unknown",
  "known bug": "unknown",
  "too short": "unknown",
  passed: "valid",
};

/** The order of the tabs and of the tests: what needs attention comes first. */
const STATES = [
  "Failed",
  "Error",
  "Inconclusive",
  "Not run",
  "Slower",
  "Known bug",
  "Too short",
  "Passed",
  "Skipped",
];

/** How many characters of a line the faults may take. */
const FAULT_ROOM = 22;

const MISSING: ListCell = { content: html`<span class="muted">–</span>`, value: undefined };

interface Column extends ListColumn {
  /** A column in which no test has a cell is left out. */
  cellOf(test: NightTest): ListCell;
}

export function testList({ tests, nights }: Night, sparklines: Sparklines, linkTo: LinkTo): Html {
  const rankOf = (test: NightTest): number => STATES.indexOf(tabOf(test));
  const columns = columnsOf(nights, sparklines, linkTo).filter(({ cellOf }) => tests.some(cellOf));
  return list({
    name: "tests",
    columns,
    states: STATES.filter((state) => tests.some((test) => tabOf(test) !== state)),
    hasFilter: tests.length > 1,
    rows: tests
      .toSorted((a, b) => rankOf(a) - rankOf(b))
      .map((test) => ({
        cells: columns.map(({ cellOf }) => cellOf(test) ?? MISSING),
        states: [tabOf(test)],
        keywords: [...statesOf(test), ...test.faults, ...test.keywords].join(" "),
        details: detailsOf(test, sparklines, linkTo),
      })),
  });
}

function columnsOf(nights: readonly PastNight[], sparklines: Sparklines, linkTo: LinkTo): Column[] {
  return [
    { title: "Test", cellOf: (test) => ({ content: nameOf(test, linkTo), value: test.name }) },
    { title: "Faults", isMinor: true, cellOf: faultsOf },
    {
      title: "Runs",
      isNumeric: true,
      cellOf: ({ runs }) => ({ content: amount(runs), value: runs }),
    },
    {
      title: "Median latency",
      isNumeric: true,
      cellOf: ({ latency, lowerBounds }) => timeCell(latency, lowerBounds?.includes("latency")),
    },
    {
      title: "Failover",
      isNumeric: true,
      cellOf: ({ failover, lowerBounds }) => timeCell(failover, lowerBounds?.includes("failover")),
    },
    {
      title: "Max outage",
      isNumeric: true,
      cellOf: ({ longestOutage, isOutageLowerBound }) =>
        longestOutage === 0
          ? { content: "none seen", value: 0 }
          : timeCell(longestOutage, isOutageLowerBound),
    },
    { title: "Trend", isPicture: true, isMinor: true, cellOf: (test) => trendOf(test, sparklines) },
    {
      title: `Last ${nights.length} nights`,
      isPicture: true,
      cellOf: (test) => (nights.length > 1 ? historyOf(test, nights) : undefined),
    },
  ];
}

function statesOf({ result, figures }: NightTest): string[] {
  return [capital(result), ...(figures[0]?.slowdown ? ["Slower"] : [])];
}

/** A test is only under the tab of its worst state, so that the tabs add up. */
function tabOf(test: NightTest): string {
  return statesOf(test).reduce((a, b) => (STATES.indexOf(a) < STATES.indexOf(b) ? a : b));
}

function nameOf({ name, result, report, figures }: NightTest, linkTo: LinkTo): Html {
  const link = report && linkTo(report);
  const isOnlySlower = result === "passed" && figures[0]?.slowdown !== undefined;
  const sign = isOnlySlower ? mark("unknown", "slower", "▲") : mark(TONES[result], result);
  const word = result === "passed" || result === "failed" ? undefined : html` <small>${result}</small>`;
  return html`${sign} ${link ? html`<a href="${link}">${name}</a>` : name}${word}`;
}

function faultsOf({ faults }: NightTest): Html | undefined {
  if (faults.length === 0) return undefined;
  const fits = (names: readonly string[]): boolean => names.join("  ").length <= FAULT_ROOM;
  if (fits(faults)) return chips(faults);
  const named = faults.filter((_, i) => fits([...faults.slice(0, i + 1), "+9"]));
  return html`${chips(named)} <small title="${faults.join(", ")}">+${faults.length - named.length}</small>`;
}

function timeCell(value: Nanos | undefined, isLowerBound = false): ListCell {
  if (value === undefined) return undefined;
  return { content: `${isLowerBound ? "≥ " : ""}${timeOf(value)}`, value: Math.round(value) };
}

function timeOf(value: Nanos): string {
  return value === 0 ? "0 s" : lasting(value);
}

function trendOf({ figures: [figure] }: NightTest, sparklines: Sparklines): Html | undefined {
  if (figure === undefined) return undefined;
  const [line, { shortName, slowdown }] = [sparklines.get(figure), figure];
  if (slowdown) return html`${line} <small class="toned unknown">${shortName} ${slowdown}</small>`;
  return line && html`${line} <small>${shortName}</small>`;
}

/** A mark for each night. Most nights pass, so the mark of a pass has no class. */
function historyOf({ history, figures: [figure] }: NightTest, nights: readonly PastNight[]): Html {
  const marks = nights.map(({ time, commit }, i) => {
    const [result = "no such test", value] = [history[i], figure?.values[i]];
    const tone = result === "passed" ? undefined : ((history[i] && TONES[history[i]]) ?? "absent");
    const measure = value === undefined ? [] : `${figure?.shortName} ${timeOf(value)}`;
    return html`<i${attribute("class", tone)} title="${[time, commit ?? [], result, measure].flat().join(", ")}"></i>`;
  });
  const own = history.filter((result) => result !== undefined);
  const label = `passed in ${own.filter((result) => result === "passed").length} of ${counted(own.length, "night")}`;
  return html`<span class="past" role="img" aria-label="${label}">${marks}</span>`;
}

function detailsOf({ findings, details, figures }: NightTest, sparklines: Sparklines, linkTo: LinkTo): Html {
  const found = findings.map(
    ({ id, headline }) =>
      html`<dt>${id || "Finding"}</dt><dd><a href="#${id || "findings"}">${shortened(headline, 240)}</a></dd>`,
  );
  const facts = details.map(([title, text]) => html`<dt>${title}</dt><dd>${inline(text, linkTo)}</dd>`);
  const hasPast = figures.some((figure) => sparklines.has(figure));
  const rows = figures.map((figure) => {
    const [measured, tonight] = [measuredIn(figure), figure.values.at(-1)];
    const range = html`<td>${sparklines.get(figure)} <small>${timeOf(Math.min(...measured))} to ${timeOf(Math.max(...measured))}</small></td>`;
    return html`<tr><td>${figure.name}${figure.slowdown && html` <b class="toned unknown">${figure.slowdown}</b>`}</td><td class="num">${tonight === undefined ? "–" : timeOf(tonight)}</td>${hasPast ? range : undefined}</tr>`;
  });
  const table = html`<table><tr><th>A typical passing run</th><th class="num">This night</th>${hasPast ? html`<th>Last nights</th>` : undefined}</tr>${rows}</table>`;
  return html`<dl>${found}${facts}</dl>${rows.length > 0 ? table : undefined}`;
}

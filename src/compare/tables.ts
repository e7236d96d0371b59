/** The tables of a comparison: those that explain its answer, and those behind a click. */

import { groupBy } from "../../core/history/group.ts";
import { capital } from "../../reports/html/format.ts";
import type { Row, Table } from "../../reports/study/table.ts";
import { numeric, type Span, span, type Text } from "../campaign/output/summary.ts";
import { findMetric } from "../metrics/table.ts";
import { fixed, headingOf, rounded } from "../metrics/words.ts";
import { amountOf, type Comparison, rowsIn, type Sides, shortTitle, type Titled } from "./comparison.ts";
import { namesOfFindings } from "./findings.ts";
import { SETTINGS } from "./settings.ts";

/** More settings than these are left to the details. */
const FEW_SETTINGS = 3;
/** Of more figures than these, only those that explain the answer are shown at once. */
const FEW_FIGURES = 12;

export function tablesOf(compared: Comparison, sides: Sides): { open: Table[]; folded: Table[] } {
  const isStudy = compared.kind === "tunings";
  const groups = groupBy(rowsIn(compared), ({ title }) =>
    isStudy && title !== SETTINGS ? "All figures" : title,
  );
  const [open, folded]: [Table[], Table[]] = [[], []];
  for (const [title, rows] of groups) {
    const tableOf = (some: readonly Titled[]): Table =>
      table(title, some, sides, isStudy && title !== SETTINGS);
    if (title === SETTINGS) (rows.length > FEW_SETTINGS ? folded : open).push(tableOf(rows));
    else if (isStudy || rows.filter(({ seeds }) => seeds !== undefined).length > FEW_FIGURES) {
      const decisive = rows.filter((row) => isNotable(row) || row.isAsked || row.limit !== undefined);
      if (decisive.length > 0) open.push({ ...tableOf(decisive), title: "Goals, limits and changes" });
      folded.push(tableOf(rows));
    } else {
      const isTelling = rows.some(
        (row) => isNotable(row) || typeof row.b === "object" || row.b === "invalid",
      );
      (isTelling ? open : folded).push(tableOf(rows));
    }
  }
  return { open, folded };
}

/** Whether it is a part of the answer. */
export function isNotable({ standing, doubt, seeds }: Titled): boolean {
  return doubt !== undefined || (standing === "other" ? Boolean(seeds) : standing !== "same");
}

/** The stored name of a figure has its unit, and may end with the test that measured it. */
export function wordsOf({ name, title, a, b, findings }: Titled): { label: string; unit: string } {
  if (findings) return { label: namesOfFindings(findings), unit: "%" };
  if (typeof a !== "object" && typeof b !== "object") return { label: name, unit: "" };
  const metric = findMetric(name);
  if (metric) return { label: headingOf(name), unit: metric.unit };
  const [, figure, unit = "", where = ""] = /^([^:]*), (s|ms|%|\/\w+)(: .*)?$/s.exec(name) ?? [];
  if (figure === undefined) return { label: name, unit: title.includes("%") ? "%" : "" };
  return { label: `${figure.replace("latency of 99 in 100", "p99 latency")}${where}`, unit };
}

function table(title: string, all: readonly Titled[], sides: Sides, hasTitles: boolean): Table {
  const hasFigures = all.some(({ a, b }) => typeof a === "object" || typeof b === "object");
  const hasChanges = all.some((each) => changeOf(each) !== undefined);
  const hasSeeds = all.some(({ seeds }) => seeds !== undefined);
  const hasResults = title !== SETTINGS && all.some(resultOf);
  const rank = (row: Titled): number => (row.standing === "worse" ? 0 : isNotable(row) ? 1 : 2);
  const rows = all
    .toSorted((a, b) => rank(a) - rank(b))
    .map((each): Row => {
      const { label, unit } = wordsOf(each);
      return {
        cells: [
          ...(hasTitles ? [shortTitle(each.title)] : []),
          each.limit === undefined ? label : `${label} (limit ${each.limit})`,
          ...(hasResults ? [resultOf(each)] : []),
          cellOf(each, "a", unit),
          cellOf(each, "b", unit),
          ...(hasChanges ? [changeOf(each)] : []),
          ...(hasSeeds ? [each.seeds] : []),
        ],
        tone: each.standing === "worse" ? "invalid" : each.standing === "better" ? "valid" : undefined,
        details: intervalsOf(each, sides),
      };
    });
  const names = [sides.a, sides.b].map(columnOf);
  const columns = [
    ...(hasTitles ? ["Configuration"] : []),
    hasFigures ? "Figure" : "Name",
    ...(hasResults ? ["Result"] : []),
    ...(hasFigures ? numeric(...names) : names),
    ...numeric(...(hasChanges ? ["Change"] : [])),
  ];
  return { name: "rows", title, columns: hasSeeds ? [...columns, ...numeric("Seeds")] : columns, rows };
}

export function columnOf(side: string): string {
  return capital(side.replace(/^the /, ""));
}

function cellOf(row: Titled, side: "a" | "b", unit: string): Text {
  const value = (row.labels ?? row)[side];
  if (typeof value !== "object") return `${row.bounds?.[side] ? "at least " : ""}${value}` || "-";
  return Number.isFinite(value.value) ? { text: amountOf(row, side, unit), value: value.value } : "no data";
}

/** The change that a reader gets by dividing the printed figures, such as "+31%". */
function changeOf(row: Titled): Text {
  const { a, b, bounds } = row;
  if (typeof a !== "object" || typeof b !== "object") return undefined;
  if (bounds) return span("muted", "unknown");
  const value = Number(rounded(b.value)) / Number(rounded(a.value));
  if (!Number.isFinite(value)) return undefined;
  const percent = Math.round(100 * (value - 1));
  return { text: `${percent > 0 ? "+" : ""}${percent}%`, value, look: isNotable(row) ? "strong" : "muted" };
}

/** A line for each side that has an interval. */
export function intervalsOf(row: Titled, sides: Sides): string[] {
  return (["a", "b"] as const).flatMap((side) => {
    const value = row[side];
    if (typeof value !== "object" || row.bounds?.[side] || !(value.low < value.high && value.high < Infinity))
      return [];
    return `${columnOf(sides[side])}: ${rounded(value.low)} to ${fixed(value.high, wordsOf(row).unit)} (confidence interval)`;
  });
}

export function resultOf({ standing, doubt, isNew, isOpen, seeds }: Titled): Span | undefined {
  if (standing === "worse") return span("invalid", isNew ? "new" : "worse");
  if (doubt !== undefined) return span("unknown", "undecided");
  if (standing === "better") return span("valid", "better");
  if (standing === "other") return seeds ? span("unknown", "slower") : span("muted", "differs");
  return isOpen ? span("muted", "open") : undefined;
}

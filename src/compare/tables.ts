/** The tables of a comparison: those that explain its answer, and those behind a click. */

import { groupBy } from "../../core/history/group.ts";
import { capital } from "../../reports/html/format.ts";
import type { Row, Table } from "../../reports/study/table.ts";
import { numeric, type Span, span, type Text } from "../campaign/output/summary.ts";
import { hasWidth } from "../metrics/statistics/paired.ts";
import { provisoFor } from "../metrics/statistics/rare.ts";
import { findMetric } from "../metrics/table.ts";
import { fixed, headingOf, rounded } from "../metrics/words.ts";
import { boundOf, hasBound, isCutOff, mostOf, timedOutShare } from "./bounds.ts";
import {
  type Comparison,
  percentOf,
  rowsIn,
  type Sides,
  shortTitle,
  shownRatio,
  type Titled,
  type Value,
} from "./comparison.ts";
import { namesOfFindings } from "./findings.ts";
import { whyTolerated } from "./ruled-out.ts";
import { SETTINGS } from "./settings.ts";

/** More settings than these are left to the details. */
const FEW_SETTINGS = 3;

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
    else if (isStudy) {
      const decisive = rows.filter((row) => isNotable(row) || row.change || row.limit !== undefined);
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
          ...(["a", "b"] as const).map(
            (side) => boundOf(each, side, unit) ?? cellOf((each.labels ?? each)[side], unit),
          ),
          ...(hasChanges ? [changeOf(each)] : []),
          ...(hasSeeds ? [each.seeds] : []),
        ],
        tone: each.standing === "worse" ? "invalid" : each.standing === "better" ? "valid" : undefined,
        bar: barOf(each),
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
  const bars = { after: columns.length - 1, line: 0 };
  return { name: "rows", title, columns: hasSeeds ? [...columns, ...numeric("Seeds")] : columns, rows, bars };
}

export function columnOf(side: string): string {
  return capital(side.replace(/^the /, ""));
}

function cellOf(value: Value, unit: string): Text {
  if (typeof value !== "object") return `${value}` || "-";
  return Number.isFinite(value.value) ? { text: fixed(value.value, unit), value: value.value } : "no data";
}

function changeOf(row: Titled): Text {
  if (row.isIdentical) return span("muted", "identical");
  if (isCutOff(row)) return span("muted", "unknown");
  if (row.seeds !== undefined && row.change === undefined) return span("muted", "too few seeds");
  if (hasBound(row)) return rangeOfChange(row);
  const value = shownRatio(row);
  if (!Number.isFinite(value)) return undefined;
  if (resultOf(row) === UNDECIDED) return { text: `perhaps ${percentOf(value)}`, value, look: "muted" };
  return { text: percentOf(value), value, look: isNotable(row) ? "strong" : "muted" };
}

/** The least and the greatest change that the bounds allow. */
function rangeOfChange(row: Titled): Text {
  const { a, b } = row;
  if (typeof a !== "object" || typeof b !== "object") return undefined;
  const ends = [b.value / mostOf(row, "a"), mostOf(row, "b") / a.value];
  if (!ends.every(Number.isFinite)) return undefined;
  return span(
    isNotable(row) ? "strong" : "muted",
    [...new Set(ends.map((end) => percentOf(end)))].join(" to "),
  );
}

function barOf(row: Titled): Row["bar"] {
  if (row.change === undefined || row.isIdentical || hasBound(row)) return undefined;
  const {
    ratio: { low, high },
    confidence,
  } = row.change;
  const label = `Change: ${percentOf(low)} to ${percentOf(high)} (${Math.floor(1_000 * confidence) / 10}% confidence interval${provisoFor(row.seeds ?? 0)})`;
  return { value: shownRatio(row) - 1, low: low - 1, high: high - 1, label };
}

/** A line for the change and for each side, as far as they have intervals. */
export function intervalsOf(row: Titled, sides: Sides): string[] {
  const ofSides = (["a", "b"] as const).flatMap((side) => {
    const value = row[side];
    if (timedOutShare(row, side) > 0)
      return `${columnOf(sides[side])}: requests timed out, so their true latency is unknown`;
    if (row.bounds?.[side]) return `${columnOf(sides[side])}: unfinished in some runs`;
    return typeof value === "object" && hasWidth(value)
      ? `${columnOf(sides[side])}: ${rounded(value.low)} to ${fixed(value.high, wordsOf(row).unit)} (95% confidence interval${provisoFor(row.seeds ?? 0)})`
      : [];
  });
  return [barOf(row)?.label ?? [], ofSides].flat();
}

const UNDECIDED = span("unknown", "undecided");
const STANDINGS = {
  same: undefined,
  other: span("muted", "differs"),
  better: span("valid", "better"),
  worse: span("invalid", "worse"),
};

export function resultOf(row: Titled): Span | undefined {
  const { standing, doubt, isNew, seeds, isIdentical } = row;
  if (isCutOff(row) && !isNotable(row) && !isIdentical) return span("unknown", "not measurable");
  if (seeds && standing === "other") return span("unknown", "slower");
  if (isNew) return span("invalid", "new");
  const excuse = isNotable(row) ? undefined : whyTolerated(row);
  if (excuse) return span("muted", excuse);
  return doubt === undefined || standing === "worse" ? STANDINGS[standing] : UNDECIDED;
}

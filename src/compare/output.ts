/** The summary of a comparison, and its page. */
import type { Field } from "../../reports/html/csv.ts";
import { capital, counted } from "../../reports/html/format.ts";
import { studyPage } from "../../reports/study/page.ts";
import type { Plot } from "../../reports/study/plots.ts";
import { sectionOfTable } from "../../reports/study/table.ts";
import { fieldsOf } from "../campaign/output/layout.ts";
import {
  type Section,
  type Summary,
  sectionsOf,
  span,
  type Text,
  toneOf,
} from "../campaign/output/summary.ts";
import { missedInWords } from "../decide/rare.ts";
import {
  type Comparison,
  doubtsIn,
  isUnknown,
  LETTERS,
  rowsIn,
  type Sides,
  shortTitle,
  type Titled,
  type Value,
} from "./comparison.ts";
import { withEachFindingOnce } from "./findings.ts";
import { headlineOf } from "./headline.ts";
import { nextSteps } from "./next-steps.ts";
import { withCellsAsTests } from "./suites.ts";
import { columnOf, intervalsOf, isNotable, resultOf, tablesOf, wordsOf } from "./tables.ts";

const LEGEND =
  '"Worse" and "better" mark differences that are significant and large enough to matter. "Slower" marks a slowdown within the limit that the suite allows. For an "open" figure, the seeds neither prove a loss nor rule one out.';
const MORE_RUNS =
  "To decide, compare many seeds: settings with faultline tune, or commits with suite --against.";

/** How many doubts are spelled out above the tables, including the headline. */
const MOST_DOUBTS = 3;
const MOST_PLOTS = 2;

export function summaryOfComparison(
  found: Comparison,
  sides = LETTERS,
  warnings: readonly Text[] = [],
  steps: readonly Text[] = [],
): Summary {
  const comparison = withCellsAsTests(withEachFindingOnce(found));
  const { kind, worse, scope } = comparison;
  const { open, folded } = tablesOf(comparison, sides);
  const caveats = [...caveatsOf(comparison), ...warnings];
  return {
    title: `comparison of ${kind}`,
    subject: kind,
    ...(isUnknown(comparison)
      ? { verdict: "unknown", label: "cannot tell" }
      : { verdict: worse ? "invalid" : "valid", label: worse ? "worse" : "not worse" }),
    headline: headlineOf(found, sides),
    brief: {
      fields: [
        ...fieldsOf("Compared", originOf(comparison, sides)),
        ...fieldsOf("Warning", caveats),
        ...fieldsOf("Next", [...steps, ...nextSteps(found, sides)]),
      ],
    },
    facts: [
      ...caveats,
      ...originOf(comparison, sides).map((line) => span("muted", line)),
      ...steps,
      ...nextSteps(found, sides),
    ],
    sections: [
      ...open.map(sectionOfTable),
      ...folded.map((table): Section => ({ ...sectionOfTable(table), from: "markdown" })),
      { title: "How this was compared", from: "markdown", notes: methodOf(comparison, sides) },
    ],
    scope: { ...scope, checked: [] },
  };
}

/** The summary with the body of its page. `warnings` and next `steps` are further lines for the first screen. */
export async function pageOfComparison(
  found: Comparison,
  sides = LETTERS,
  warnings: readonly Text[] = [],
  steps: readonly Text[] = [],
  origin: readonly Text[] = originOf(found, sides),
): Promise<Summary> {
  const summary = summaryOfComparison(found, sides, warnings, steps);
  const comparison = withCellsAsTests(withEachFindingOnce(found));
  const { verdict, label, headline } = summary;
  const rows = rowsIn(comparison);
  const page = await studyPage({
    tone: toneOf(verdict),
    label,
    headline: `${verdict === "unknown" ? "Cannot tell. " : ""}${headline.replace(/\.$/, "")}`,
    origin,
    notes: [...steps, ...nextSteps(found, sides)],
    isSettled: found.worse,
    caveats: [...caveatsOf(comparison), ...warnings],
    tables: tablesOf(comparison, sides).open,
    plots: [...new Set([...rows.filter(({ standing }) => standing === "worse"), ...rows.filter(isNotable)])]
      .flatMap((row) => plotOf(row, comparison, sides))
      .slice(0, MOST_PLOTS),
    details: sectionsOf(summary, "markdown"),
    scope: comparison.scope,
    csv: { name: "comparison.csv", rows: csvRows(rows, sides) },
  });
  return { ...summary, ...page };
}

/** Sides that have names are described by those names already. */
function originOf({ a, b }: Comparison, sides: Sides): string[] {
  return sides === LETTERS ? [`A: ${a}`, `B: ${b}`] : [a, b].map(capital);
}

function caveatsOf(comparison: Comparison): string[] {
  const doubts = comparison.worse ? [] : doubtsIn(comparison);
  return [
    ...limitsOfPass(comparison),
    ...doubts.slice(1, MOST_DOUBTS),
    ...(comparison.kind === "runs" && doubts.length > 0 ? [MORE_RUNS] : []),
    ...(comparison.remarks ?? []),
  ];
}

/** What the answer "not worse" does not say. */
function limitsOfPass(comparison: Comparison): string[] {
  if (comparison.worse || isUnknown(comparison)) return [];
  const { kind } = comparison;
  const rows = rowsIn(comparison);
  if (kind === "runs")
    return rows.some(({ b }) => typeof b === "object")
      ? ["Two single runs can show a large slowdown, but they rule out none."]
      : [];
  const figures = rows.filter(({ seeds }) => seeds);
  if (figures.length === 0) return [];
  const { length: open } = figures.filter(({ isOpen }) => isOpen);
  const remedy = kind === "suites" ? " To have one ruled out, limit it with maxSlowdown." : "";
  return [
    ...(open > 0
      ? [`A loss is not ruled out in ${open} of ${counted(figures.length, "figure")}.${remedy}`]
      : []),
    `${missedInWords(Math.min(...figures.map(({ seeds = 0 }) => seeds)))}.`,
  ];
}

function methodOf(comparison: Comparison, sides: Sides): Text[] {
  const { kind, scope } = comparison;
  const rows = rowsIn(comparison);
  const noun = kind === "suites" ? "test" : "configuration";
  return [
    ...(kind === "runs" ? [] : scope.checked.slice(0, 1)).map(
      ({ count }) => `The comparison covers ${counted(count, noun)}.`,
    ),
    LEGEND,
    ...doubtsIn(comparison).slice(comparison.worse ? 0 : MOST_DOUBTS),
    ...rows.flatMap((row): Text[] => {
      const lines = intervalsOf(row, sides);
      return lines.length === 0 ? [] : [[span("strong", nameOf(row, comparison)), `. ${lines.join(". ")}.`]];
    }),
  ];
}

function nameOf(row: Titled, { kind }: Comparison): string {
  return `${capital(wordsOf(row).label)}${kind === "tunings" ? ` (${shortTitle(row.title)})` : ""}`;
}

function plotOf(row: Titled, comparison: Comparison, sides: Sides): Plot[] {
  const { a, b, limit } = row;
  if (row.bounds) return [];
  if (typeof a !== "object" || typeof b !== "object" || !Number.isFinite(a.high + b.high)) return [];
  const { label, unit } = wordsOf(row);
  const rules = limit === undefined ? [] : [{ at: limit, label: "limit" }];
  return [
    {
      kind: "estimates",
      title: nameOf(row, comparison),
      caption: "The dot is the table's figure, and the line is its confidence interval.",
      x: {
        title:
          row.findings || (row.title.includes("%") && label === row.name)
            ? "% of the runs"
            : `${label.split(":")[0]} (${unit})`,
        rules,
        scale: "linear",
      },
      rows: [
        { ...a, name: columnOf(sides.a), colour: "var(--muted)", runs: [] },
        { ...b, name: columnOf(sides.b), colour: `var(--${resultOf(row)?.look})`, runs: [] },
      ],
    },
  ];
}

function csvRows(rows: readonly Titled[], { a, b }: Sides): Field[][] {
  const fields = (value: Value = ""): Field[] =>
    typeof value === "object" ? [value.value, value.low, value.high] : [value, undefined, undefined];
  const figures = [a, b].map(columnOf).flatMap((name) => [name, `${name} low`, `${name} high`]);
  return [
    ["Section", "Name", "Unit", "Result", ...figures, "Seeds"],
    ...rows.map((row) => [
      ...[row.title, wordsOf(row).label, wordsOf(row).unit, resultOf(row)?.text],
      ...[row.a, row.b].flatMap((value) => fields(value)),
      row.seeds,
    ]),
  ];
}

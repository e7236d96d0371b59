/** The summary of a comparison. */
import type { Html } from "../../reports/html/html.ts";
import { type Section, type Summary, span, type Text } from "../campaign/output/summary.ts";
import { CHART_STYLE } from "../campaign/tune/chart.ts";
import { compared } from "../campaign/tune/words.ts";
import {
  type Change,
  type Comparison,
  changesIn,
  conclusion,
  type Difference,
  isUnknown,
  type Value,
} from "./comparison.ts";
import { withCellsAsTests } from "./suites.ts";

const STANDINGS = {
  same: undefined,
  other: span("unknown", "differs"),
  better: span("valid", "better"),
  worse: span("invalid", "worse"),
};

/** How many changes are spelled out above the tables. */
const MOST_CHANGES = 4;

export function summaryOfComparison(found: Comparison, figure?: Html): Summary {
  const comparison = withCellsAsTests(found);
  const { kind, a, b, worse, scope } = comparison;
  const sections = comparison.sections.map(
    ({ title, differences }): Section => ({
      title,
      from: "terminal",
      columns: ["", "A", "B", ""],
      rows: differences.map((each) => [
        each.limit === undefined ? each.name : `${each.name} (limit ${each.limit})`,
        described(each.a),
        described(each.b),
        markOf(each),
      ]),
    }),
  );
  const legend = "In brackets: 95 % confidence intervals. Worse and better mark significant differences.";
  const isAnyNew = comparison.sections.some(({ differences }) => differences.some(({ isNew }) => isNew));
  return {
    title: `comparison of ${kind}`,
    subject: kind,
    ...(isUnknown(comparison)
      ? { verdict: "unknown" }
      : { verdict: worse ? "invalid" : "valid", label: worse ? "worse" : "not worse" }),
    headline: conclusion(comparison),
    facts: [
      ...(comparison.remarks ?? []),
      ...changeLines(comparison),
      ["A: ", span("code", a)],
      ["B: ", span("code", b)],
      span(
        "muted",
        isAnyNew ? `${legend} A new finding counts as worse, however few the trials are.` : legend,
      ),
    ],
    figure,
    style: CHART_STYLE,
    sections,
    scope,
  };
}

function markOf({ standing, doubt, isNew }: Difference): Text {
  if (isNew) return span("invalid", "new");
  return doubt === undefined ? STANDINGS[standing] : span("unknown", "undecided");
}

/** By how much, and how surely, the goals of a tuning have changed by more than the margin. */
function changeLines(comparison: Comparison): Text[] {
  const isNotable = ({ standing, change: { ratio, margin } }: Change): boolean =>
    standing !== "same" || Math.max(ratio.value, 1 / ratio.value) > 1 + margin / 100;
  return changesIn(comparison)
    .filter(isNotable)
    .slice(0, MOST_CHANGES)
    .map(({ title, name, change, standing }) => {
      const verdict = standing === "same" ? "not significant" : standing;
      return `For ${title}, B has ${compared({ goal: name }, change)}, which is ${verdict}.`;
    });
}

/** A value as a person reads it: "3.1 [2.9..3.4]". */
function described(value: Value): string {
  if (typeof value !== "object") return `${value}` || "-";
  const figure = (number: number): string => (Math.abs(number) < 10 ? number.toFixed(2) : number.toFixed(1));
  if (!Number.isFinite(value.value)) return "no data";
  const isBounded = Number.isFinite(value.low) && Number.isFinite(value.high);
  return `${figure(value.value)} [${isBounded ? `${figure(value.low)}..${figure(value.high)}` : "too few trials"}]`;
}

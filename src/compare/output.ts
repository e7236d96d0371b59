/** The summary of a comparison. */

import { counted } from "../../reports/html/format.ts";
import type { Html } from "../../reports/html/html.ts";
import { numeric, type Section, type Summary, span, type Text } from "../campaign/output/summary.ts";
import { CHART_STYLE } from "../campaign/tune/chart.ts";
import { compared } from "../campaign/tune/words.ts";
import { rounded } from "./client-figures.ts";
import {
  type Change,
  type Comparison,
  changesIn,
  type Difference,
  doubtsIn,
  isUnknown,
  percentOf,
  type Value,
} from "./comparison.ts";
import { headlineOf } from "./headline.ts";
import { withCellsAsTests } from "./suites.ts";

const STANDINGS = {
  same: undefined,
  other: span("unknown", "differs"),
  better: span("valid", "better"),
  worse: span("invalid", "worse"),
};

const LEGEND = span(
  "muted",
  'Brackets hold confidence intervals. "Worse" and "better" mark differences that are significant and large enough to matter. "Slower" marks a slowdown within the limit that the suite allows.',
);
const MORE_RUNS =
  "To decide, compare many seeds: settings with faultline tune, or commits with suite --against.";
const IDENTICAL =
  'Figures marked "identical" were exactly equal with every seed, so the change has not affected those runs.';

/** How many changes or doubts are spelled out above the tables. */
const MOST_CHANGES = 4;

export function summaryOfComparison(found: Comparison, figure?: Html): Summary {
  const comparison = withCellsAsTests(found);
  const { kind, a, b, worse, scope } = comparison;
  const tables = comparison.sections.map(tableOf);
  const lastWithIntervals = tables.findLastIndex(({ rows }) => /\d \[|% \[/.test(String(rows)));
  return {
    title: `comparison of ${kind}`,
    subject: kind,
    ...(isUnknown(comparison)
      ? { verdict: "unknown", label: "cannot tell" }
      : { verdict: worse ? "invalid" : "valid", label: worse ? "worse" : "not worse" }),
    headline: headlineOf(found),
    facts: [
      ...(kind === "tunings" ? changeLines(comparison) : []),
      ...(worse ? [] : doubtsIn(comparison).slice(1, MOST_CHANGES)),
      ...(comparison.remarks ?? []),
      ["A: ", span("code", a)],
      ["B: ", span("code", b)],
      ...(worse ? [] : evidenceOf(comparison)),
    ],
    figure,
    style: CHART_STYLE,
    sections: tables.map((table, i) => (i === lastWithIntervals ? { ...table, notes: [LEGEND] } : table)),
    scope: { ...scope, checked: [] },
  };
}

/** What was compared, and why few seeds were enough. */
function evidenceOf(comparison: Comparison): string[] {
  const {
    kind,
    scope: { checked },
    sections,
  } = comparison;
  if (kind === "runs") return doubtsIn(comparison).length > 0 ? [MORE_RUNS] : [];
  if (checked[0] === undefined) return [];
  const compared = `The comparison covers ${counted(checked[0].count, kind === "suites" ? "test" : "configuration")}.`;
  const isIdentical = sections.some(({ differences }) => differences.some((row) => row.isIdentical));
  return isIdentical ? [compared, IDENTICAL] : [compared];
}

function tableOf({ title, differences }: Comparison["sections"][number]): Section {
  const isPaired = differences.some(({ seeds }) => seeds !== undefined);
  return {
    title,
    from: "terminal",
    columns: ["", "A", "B", ...(isPaired ? ["Change", ...numeric("Seeds")] : []), ""],
    rows: differences.map((each) => [
      each.limit === undefined
        ? each.name.replace("latency of 99 in 100", "p99 latency")
        : `${each.name} (limit ${each.limit})`,
      ...[each.labels?.a ?? each.a, each.labels?.b ?? each.b].map((value) => described(value, isPaired)),
      ...(isPaired ? [changeOf(each), each.seeds] : []),
      markOf(each),
    ]),
  };
}

function changeOf({ change, isIdentical }: Difference): string {
  if (isIdentical) return "identical";
  if (change === undefined) return "too few seeds";
  const { value, low, high } = change.ratio;
  return `${percentOf(value)} [${percentOf(low)}..${percentOf(high)}]`;
}

function markOf({ standing, doubt, isNew, seeds }: Difference): Text {
  if (seeds && standing === "other") return span("unknown", "slower");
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
function described(value: Value, isPaired: boolean): string {
  if (typeof value !== "object") return `${value}` || "-";
  if (!Number.isFinite(value.value)) return "no data";
  // The interval of the change says more than those of the two sides.
  if (isPaired) return rounded(value.value);
  const isBounded = Number.isFinite(value.low) && Number.isFinite(value.high);
  return `${rounded(value.value)}${isBounded ? ` [${rounded(value.low)}..${rounded(value.high)}]` : ""}`;
}

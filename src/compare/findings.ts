/** Rates are compared for each signature, but a reader knows a bug by the id and the name of its finding. */
import { groupBy } from "../../core/history/group.ts";
import { listed } from "../../reports/html/format.ts";
import type { Comparison, Difference } from "./comparison.ts";
import { FINDINGS } from "./suites.ts";

type Findings = NonNullable<Difference["findings"]>;

/** Adds to the row of each signature the findings that are `behind` it. */
export function withFindings(compared: Comparison, behind: (row: Difference) => Findings): Comparison {
  return withRows(compared, (rows) =>
    rows.map((row) => {
      const findings = behind(row).map(({ id, headline }) => ({ id, headline }));
      return findings.length > 0 ? { ...row, findings } : row;
    }),
  );
}

/** Of the signatures that have the same findings and the same result, the most frequent stands for all. */
export function withEachFindingOnce(compared: Comparison): Comparison {
  const keyOf = ({ findings, name, standing, isNew, doubt }: Difference): string =>
    JSON.stringify([findings?.map(({ id }) => id) ?? name, standing, isNew, doubt === undefined]);
  const rateOf = ({ a, b }: Difference): number =>
    Math.max(...[a, b].map((rate) => (typeof rate === "object" ? rate.value : 0)));
  return withRows(compared, (rows) =>
    [...groupBy(rows, keyOf).values()].map((same) => same.reduce((x, y) => (rateOf(y) > rateOf(x) ? y : x))),
  );
}

/** "F-a3f41f (Stale read)". */
export function namesOfFindings(findings: Findings): string {
  return listed(findings.map(({ id, headline }) => `${id} (${headline.split(": ")[0]})`));
}

function withRows(compared: Comparison, change: (rows: readonly Difference[]) => Difference[]): Comparison {
  const sections = compared.sections.map((section) =>
    section.title === FINDINGS ? { ...section, differences: change(section.differences) } : section,
  );
  return { ...compared, sections };
}

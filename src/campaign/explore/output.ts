/** The summary of an exploration. */
import { counted } from "../../../reports/html/format.ts";
import { countTile } from "../../../reports/html/frame.ts";
import { faultsTile } from "../../../reports/summary/tiles.ts";
import { tallyOf } from "../../findings/words.ts";
import { exitCodeOf, type Summary, type TestCase } from "../output/summary.ts";
import type { ExploreOutcome } from "./campaign.ts";
import { coverageLine } from "./summary.ts";

export function summaryOfExploration(outcome: ExploreOutcome): Summary {
  const { system, validity, reason, coverage, scope, seconds, broken } = outcome;
  const { cases, remaining, leftOut, rounds } = coverage;
  const findings = [...outcome.findings, ...outcome.earlier];
  const operations = scope.checked.filter(({ kind }) => kind === "operation").length;
  const extent = rounds === undefined ? ` of ${counted(operations, "operation")}` : "";
  const pass = `no ${outcome.findings.length > 0 ? "other " : ""}violation in ${counted(cases, "case")}${extent}`;
  const headline = [reason ?? (validity === "valid" ? pass : ""), tallyOf(findings)]
    .filter(Boolean)
    .join("; ");
  const extentOfCases = `${coverageLine(coverage)} in ${Math.round(seconds)} s${remaining > 0 ? `; at least ${remaining} more did not run` : ""}`;
  const whole: TestCase = {
    name: "every case was run",
    element: validity === "unknown" ? "error" : remaining > 0 ? "skipped" : undefined,
    results: [{ message: headline, text: [coverageLine(coverage), ...leftOut].join("\n") }],
  };
  return {
    title: `exploring ${system}`,
    subject: system,
    seconds,
    verdict: validity,
    headline,
    exitCode: exitCodeOf(broken > 0 && validity !== "invalid" ? "broken" : validity),
    tiles: [
      countTile(cases, "case", " explored"),
      countTile(remaining, "case", " or more did not run", "unknown"),
      countTile(coverage.operations, "operation"),
      countTile(coverage.calls, "call", " to dependencies"),
      faultsTile(scope),
    ],
    facts: [extentOfCases],
    brief: { fields: [["Cases", extentOfCases]] },
    findings,
    scope,
    tests: [["explore", [whole]]],
  };
}

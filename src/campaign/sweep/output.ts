/** The summary of a sweep. */
import { amount, counted } from "../../../reports/html/format.ts";
import { countTile, shareTile } from "../../../reports/html/frame.ts";
import { faultsTile, runsTile } from "../../../reports/summary/tiles.ts";
import { figureOf } from "../../findings/figure.ts";
import { tallyOf } from "../../findings/words.ts";
import type { Project } from "../../project/config.ts";
import { isDeterministic } from "../../registry.ts";
import { bestEffort } from "../../run/best-effort.ts";
import type { Field } from "../output/layout.ts";
import { numeric, type Summary } from "../output/summary.ts";
import { INTERRUPTED } from "../scope.ts";
import type { SweepSummary } from "./conclusion.ts";

export function summaryOfSweep(outcome: SweepSummary): Summary {
  const { validity, reason, seeds, run, tracked, scope } = outcome;
  const { vacuousRuns, points } = outcome.coverage;
  const isVacuous = validity === "valid" && reason !== undefined;
  const pass = `no ${seeds.invalid > 0 ? "other " : ""}violation in ${counted(seeds.valid + seeds.invalid, "run")}${seeds.unknown > 0 ? " that could be checked" : ""}`;
  const hasRun = seeds.valid + seeds.invalid + seeds.unknown > 0;
  const headline = {
    valid: isVacuous ? `vacuous: ${reason}` : pass,
    invalid: tallyOf(tracked) || `${counted(seeds.invalid, "run")} failed`,
    unknown: run?.result.summary ?? (hasRun ? INTERRUPTED : "no seed was run; raise --budget"),
  }[validity];
  return {
    title: "sweep",
    subject: "sweep",
    verdict: isVacuous ? "unknown" : validity,
    ...(isVacuous && { label: "" }),
    headline,
    tiles: [
      runsTile(seeds),
      countTile(outcome.operations, "operation"),
      faultsTile(scope),
      countTile(vacuousRuns, "run", " in which a fault never took effect", "unknown"),
      shareTile(points - outcome.unreached.length, points, "coverage points reached"),
    ],
    facts: factsOfSweep(outcome),
    brief: { fields: fieldsOfSweep(outcome) },
    sections: [
      {
        title: "Failing seeds, by their first anomaly",
        from: "page",
        columns: ["Anomaly", "Checker", ...numeric("Runs", "First seed")],
        rows: outcome.findings.map(({ failure, seeds: own }) => [
          failure.anomaly,
          failure.checker,
          own.length,
          own[0],
        ]),
      },
    ],
    findings: tracked.map((each) => ({ ...each, isReal: !isDeterministic(outcome) })),
    scope,
  };
}

function fieldsOfSweep(summary: SweepSummary): Field[] {
  const { seeds, operations, succeeded, unreached, run, tracked } = summary;
  const { vacuousRuns, points, pairs } = summary.coverage;
  const counts = {
    failed: seeds.invalid,
    "had no verdict": seeds.unknown,
    "had an ineffective fault": vacuousRuns,
  };
  const others = Object.entries(counts).flatMap(([what, count]) => (count > 0 ? `${count} ${what}` : []));
  const reached = [
    points > 0 && seeds.invalid === 0 ? `${points - unreached.length} of ${points} coverage points` : [],
    pairs
      ? `${pairs.pairs - pairs.unknown.length - pairs.apart.length} of ${pairs.pairs} pairs of faults`
      : [],
  ].flat();
  const isExplained = tracked.some(({ fails }) => fails);
  return [
    [
      "Runs",
      `${amount(seeds.valid + seeds.invalid + seeds.unknown)}${others.length > 0 ? ` (${others.join(", ")})` : ""}, with ${amount(operations)} operations, of which ${amount(succeeded)} succeeded`,
    ],
    ["Reached", reached.join(", ")],
    ["Failure", !isExplained && run?.result.validity === "invalid" ? run.result.summary : undefined],
    ["Report", isExplained ? undefined : run?.report],
    [isDeterministic(summary) ? "Repeat" : "Rerun", run?.repeat],
  ];
}

/** All of its figures. */
function factsOfSweep(summary: SweepSummary): string[] {
  const { seeds, operations, succeeded, seconds, cpuSeconds, unreached } = summary;
  const { vacuousRuns, points, sometimes, pairs } = summary.coverage;
  return [
    `${counted(seeds.valid + seeds.invalid + seeds.unknown, "run")}: ${seeds.valid} valid, ${seeds.invalid} invalid, ${seeds.unknown} unknown`,
    `${counted(operations, "operation")} in ${Math.round(seconds)} ${isDeterministic(summary) ? "virtual " : ""}seconds, ${succeeded} succeeded, ${cpuSeconds.toFixed(1)} CPU-seconds`,
    vacuousRuns > 0 && `${counted(vacuousRuns, "run")} in which a fault never took effect`,
    pairs !== undefined &&
      `${counted(pairs.pairs, "pair")} of faults, ${pairs.pairs - pairs.unknown.length - pairs.apart.length} with a valid run in which both took effect`,
    points > 0 && `${points - unreached.length} of ${points} coverage points reached`,
    sometimes.count > 0 && `${sometimes.met} of ${sometimes.count} sometimes assertions were true`,
    ...failingSeeds(summary),
  ].filter((line) => line !== false);
}

function failingSeeds({ findings }: SweepSummary): string[] {
  return [
    ...(findings.length > 0 ? ["failing seeds, by their first anomaly:"] : []),
    ...findings.map(
      ({ failure: { checker, anomaly }, seeds: own }) =>
        `  ${checker}: ${anomaly}  (${own.length === 1 ? "seed" : `${own.length} seeds, first`} ${own[0]})`,
    ),
  ];
}

/** The summary with the pictures of its findings, which are drawn from their stored runs. */
export function pageOfSweep(outcome: SweepSummary, project: Project): Summary {
  const summary = summaryOfSweep(outcome);
  const findings = (summary.findings ?? []).map((finding) => {
    const { id, patterns, stored, shrunk: run = stored } = finding;
    const figure =
      run && bestEffort(`the picture of ${id}`, () => figureOf(run.directory, patterns, project));
    return { ...finding, picture: figure?.evidence };
  });
  return { ...summary, findings };
}

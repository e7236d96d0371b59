/** The summary of a hunt. */
import { unmetAssertions } from "../../../core/result/assertions/summary.ts";
import { nameOf } from "../../../reports/explain/name.ts";
import { amount, capital, counted, listed } from "../../../reports/html/format.ts";
import { countTile } from "../../../reports/html/frame.ts";
import { abridged } from "../../../reports/html/remedy.ts";
import { faultsTile, runsTile } from "../../../reports/summary/tiles.ts";
import { hardlyUsed, injectionTiles } from "../../../reports/summary/uses.ts";
import { tallyOf } from "../../findings/words.ts";
import type { Project } from "../../project/config.ts";
import { isDeterministic } from "../../registry.ts";
import { repeatLine } from "../../run/repeat-line.ts";
import { coverageLine } from "../explore/summary.ts";
import type { Listing } from "../output/files.ts";
import { verdictTest } from "../output/junit.ts";
import { type Field, fieldsOf } from "../output/layout.ts";
import {
  errorSection,
  exitCodeOf,
  numeric,
  type Section,
  type Summary,
  span,
  type TestCase,
  type Text,
} from "../output/summary.ts";
import { UNDECLARED } from "../space/space.ts";
import { runsIn, totalOf } from "./accounts.ts";
import { strategySection, titleOfStrategy } from "./accounts-output.ts";
import { HuntOutcome } from "./outcome.ts";
import type { Covered, HuntCoverage, HuntSummary } from "./summary.ts";

export const HUNTS: Listing<HuntOutcome> = {
  folder: "hunts",
  file: "summary.json",
  schema: HuntOutcome,
  describe: (hunt) => ({
    started: hunt.started,
    verdict: hunt.validity,
    headline: tallyOf([...hunt.findings, ...hunt.earlier]) || "no finding",
    findings: [...hunt.findings, ...hunt.earlier],
    extent: `${counted(runsIn(effortOf(hunt)), "run")} (${hunt.place}), ${counted(hunt.coverage.features, "feature")}`,
  }),
};

const RERUNS = {
  repeated: "occurred again on a fresh cluster",
  "not repeated": "did not occur again on a fresh cluster, but the recorded violation still counts",
  undecided: "was tried again on a fresh cluster without a verdict, and the recorded violation still counts",
};

/** A finding has its name only once it is reviewed, so violations are named only where their reruns differ. */
function rerunLines({ reruns = [] }: HuntSummary): string[] {
  const [first] = reruns;
  if (first && reruns.every(({ outcome }) => outcome === first.outcome))
    return [`${reruns.length === 1 ? "the" : "each"} violation ${RERUNS[first.outcome]}`];
  return reruns.map((each) => `"${nameOf(each)}" ${RERUNS[each.outcome]}`);
}

/** With a `project`, a broken trial has the line that repeats it. That is not masked, so it is for no file. */
export function summaryOfHunt(outcome: HuntOutcome, isVerbose = false, project?: Project): Summary {
  const { system, place, seed, started, validity: verdict, broken, scope, accounts } = outcome;
  const { runs, operations } = effortOf(outcome);
  const shown = outcome.findings.map((finding) => {
    const { firstTrial, explanation, summary, headline, shrunk } = finding;
    const finder = accounts?.strategies.find(({ foundFirst }) => foundFirst.includes(finding.id));
    const first = finder ? titleOfStrategy(finder.strategy).toLowerCase() : `run ${firstTrial}`;
    const notes = [
      ...(explanation ? [] : [`first shown by ${first}`]),
      ...(isVerbose && !shrunk && summary !== headline ? [summary] : []),
    ];
    return { ...finding, notes };
  });
  const findings = [...shown, ...outcome.earlier].map((each) => ({
    ...each,
    isReal: !isDeterministic(outcome),
  }));
  const headline = [verdictWords(outcome), tallyOf(findings)].filter(Boolean).join("; ");
  const errors = broken.map(({ trials, summary, plan }) => [
    `${counted(trials, "run")}: ${abridged(summary, 600)}`,
    project && `; repeat: ${repeatLine(plan, { path: "" }, project)}`,
  ]);
  const checks = checksOf(outcome);
  return {
    title: `hunt in ${system} (${place})`,
    subject: system,
    started,
    verdict,
    headline,
    exitCode: exitCodeOf(verdict, broken),
    tiles: [
      runsTile(runs),
      accounts ? undefined : countTile(outcome.explored?.cases ?? 0, "case", " explored"),
      countTile(operations, "operation"),
      ...(accounts ? injectionTiles(accounts.uses) : [faultsTile(scope)]),
    ],
    facts: [...factsOfHunt(outcome, isVerbose), span("muted", `seed ${seed}`)],
    brief: { fields: fieldsOfHunt(outcome) },
    findings,
    sections: [
      errorSection(errors),
      ...(accounts ? [{ ...strategySection(accounts), isFolded: true }] : []),
      ...checks.sections,
    ],
    scope,
    tests: [["hunt", [verdictTest("enough was checked", { verdict, headline, findings })]], ...checks.tests],
  };
}

function factsOfHunt(summary: HuntSummary, isVerbose: boolean): Text[] {
  const { coverage, explored } = summary;
  const { runs, operations, seconds } = effortOf(summary);
  const cases = explored ? [coverageLine(explored)] : [];
  if (explored && summary.operations === 0 && runs.invalid > 0) return cases;
  const { features, lastGrowth } = coverage;
  const unit = isDeterministic(summary) ? "virtual seconds" : "seconds of runs";
  const growth = `  ${counted(features, "feature")}, the last new one in ${explored ? "random " : ""}run ${lastGrowth} of ${runsIn({ runs: summary.trials })}`;
  return [
    ...cases,
    `${counted(runsIn({ runs }), "run")}${explored && summary.accounts ? " in all" : ""}: ${runs.valid} valid, ${runs.invalid} invalid, ${runs.unknown} unknown${runs.broken > 0 ? `, ${runs.broken} broken` : ""}`,
    `${counted(operations, "operation")} in ${Math.round(seconds)} ${unit}`,
    [span("strong", "covered:"), ` ${sharesOf(coverage).join(", ")}`],
    ...(isVerbose ? rarityLine(summary) : []),
    ...rerunLines(summary),
    ...(features > 0 && isVerbose ? [growth] : []),
  ];
}

function fieldsOfHunt(summary: HuntSummary): Field[] {
  const { runs, operations, seconds } = effortOf(summary);
  const time = `${Math.round(seconds)} ${isDeterministic(summary) ? "virtual seconds" : "seconds"}`;
  const undecided = runs.unknown + runs.broken;
  const others = [
    runs.invalid > 0 ? `${runs.invalid} failed` : [],
    undecided > 0 ? `${undecided} had no verdict` : [],
  ].flat();
  const { covered, missed } = summary.coverage.points;
  const points =
    covered.length + missed.length > 0 && runs.invalid === 0
      ? `, ${covered.length} of ${covered.length + missed.length} coverage points`
      : "";
  return [
    [
      "Runs",
      `${amount(runsIn({ runs }))}${others.length > 0 ? ` (${others.join(", ")})` : ""}, with ${amount(operations)} operations in ${time}${points}`,
    ],
    ["Cases", summary.explored && coverageLine(summary.explored)],
    ["Tried", summary.validity === "unknown" ? triedIn(summary.coverage) : undefined],
    ...fieldsOf("Rerun", rerunLines(summary)),
  ];
}

/** "5 of 26 kinds of fault and 2 of 3 workloads" */
function triedIn(coverage: HuntCoverage): string {
  const share = ({ covered, missed }: Covered, one: string, many: string): string[] =>
    covered.length + missed.length > 0
      ? [`${covered.length} of ${counted(covered.length + missed.length, one, many)}`]
      : [];
  const faults = share(coverage.faults, "kind of fault", "kinds of fault").map(
    (text) => text + undeclaredIn(coverage),
  );
  const workloads = share(coverage.workloads, "workload", "workloads").filter(
    (text) => text !== "1 of 1 workload",
  );
  return listed([...(faults.length > 0 ? faults : ["no fault"]), ...workloads]);
}

function rarityLine({ accounts }: HuntSummary): Text[] {
  const rare = accounts && hardlyUsed(accounts.uses);
  return rare ? [[span("strong", "Hardly used:"), ` ${rare}.`]] : [];
}

/** Every output takes a hunt's totals from here. Without accounts, they lack the cases that passed. */
function effortOf({ accounts, trials, operations, seconds }: HuntSummary): ReturnType<typeof totalOf> {
  return accounts ? totalOf(accounts.strategies) : { runs: trials, operations, seconds };
}

export function verdictWords(summary: HuntSummary): string {
  const { validity, reason = "", findings, explored, accounts, rounds = 0 } = summary;
  const { runs } = effortOf(summary);
  const other = findings.length > 0 ? "other " : "";
  const checked = runs.valid + runs.invalid;
  const cases = explored?.cases && !accounts ? ` and ${counted(explored.cases, "explored case")}` : "";
  const repeated = rounds > checked ? `, which ran the workload ${counted(rounds, "time")}` : "";
  return {
    invalid: "",
    valid: `no ${other}violation in ${counted(checked, "run")}${repeated}${cases}, with ${triedIn(summary.coverage)}`,
    unknown: reason,
    broken: `no ${other}violation was found, but ${counted(runs.broken, "run")} ended with an error`,
  }[validity];
}

/** "3 of 4 faults", for each kind of thing that can be covered. */
function sharesOf(coverage: HuntCoverage): string[] {
  const { workloads, faults, pairs, functions, points, assertions } = coverage;
  const counts = ({ covered, missed }: Covered) => [covered.length, covered.length + missed.length];
  const shares = {
    workloads: counts(workloads),
    faults: counts(faults),
    "workload-fault pairs": [pairs.covered, pairs.of],
    functions: counts(functions),
    "coverage points": counts(points),
    assertions: [assertions.count - assertions.unmet.length, assertions.count],
  };
  return Object.entries(shares).flatMap(([what, [covered, all]]) =>
    all === 0 ? [] : `${covered} of ${all} ${what}${what === "faults" ? undeclaredIn(coverage) : ""}`,
  );
}

/** The share of faults counts only those that the system declares, which may be few of those that could run. */
function undeclaredIn({ leftOut }: HuntCoverage): string {
  const { length } = leftOut.filter(({ kind, reason }) => kind === "fault" && reason === UNDECLARED);
  return length === 0 ? "" : ` (${length} more not declared)`;
}

/** A row and a test case for each checker and assertion. Only findings are failures, so each bug counts once. */
function checksOf({ checkers, assertions }: HuntSummary) {
  const unmet = unmetAssertions(assertions);
  const named = (name: string, gap: string | undefined): Text => [name, gap && [" ", span("unknown", gap)]];
  const count = (times: number, isBad = true): Text =>
    span(times > 0 && isBad ? "invalid" : undefined, times);
  const test = (name: string, gap: string | undefined, violations: number, counts: string): TestCase => {
    const doubt = violations > 0 ? "violated: see the findings" : gap;
    return {
      name,
      element: doubt ? "skipped" : undefined,
      results: [{ message: doubt ?? counts, text: counts }],
    };
  };
  const guarantees = checkers.map(({ checker, valid, invalid, unknown, checked }) => {
    const gap = valid + invalid === 0 ? "never decided" : undefined;
    return {
      row: [named(checker, gap), valid, count(invalid), unknown, checked],
      test: test(checker, gap, invalid, `checked in ${counted(valid + invalid, "run")}`),
    };
  });
  const asserted = assertions.map((each) => {
    const { message, kind, passed, failed } = each;
    const gap = unmet.includes(each) ? `never ${failed > 0 ? "true" : "reached"}` : undefined;
    const violations = kind === "sometimes" ? 0 : failed;
    return {
      row: [named(message, gap), kind, passed, count(failed, violations > 0)],
      test: test(`${kind}: ${message}`, gap, violations, `true ${passed} times, false ${failed} times`),
    };
  });
  const parts = [
    [
      "guarantees",
      guarantees,
      ["Checker", ...numeric("Random runs that kept it", "Violated it", "Undecided", "Items checked")],
    ],
    ["assertions", asserted, ["Assertion", "Kind", ...numeric("Times true", "Times false")]],
  ] as const;
  return {
    sections: parts.map(
      ([name, all, columns]): Section => ({
        title: capital(name),
        from: "markdown",
        columns,
        rows: all.map(({ row }) => row),
        isFolded: true,
      }),
    ),
    tests: parts.map(([name, all]) => [name, all.map((each) => each.test)] as const),
  };
}

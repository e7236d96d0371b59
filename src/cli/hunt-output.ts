/** A blind hunt on a terminal. */
import pc from "picocolors";
import { counted } from "../../reports/html/format.ts";
import type { BrokenTrials, Finding } from "../campaign/hunt/ledger.ts";
import { UNDECLARED } from "../campaign/hunt/space.ts";
import type { Covered, HuntCoverage, HuntSummary } from "../campaign/hunt/summary.ts";
import type { Project } from "../project/config.ts";
import { isDeterministic } from "../registry.ts";
import { repeatLine } from "../run/repeat-line.ts";
import { isVerbose } from "./output.ts";
import { printable } from "./terminal.ts";

/** Names in one list, and characters of one explanation; the report and `--json` have all. */
const NAMED = 24;
const EXPLAINED = 400;

/** Everything but the verdict. */
export function summaryText(summary: HuntSummary, cpuSeconds: number, project: Project): string {
  const { trials, operations, seconds, findings, broken, coverage } = summary;
  const total = trials.valid + trials.invalid + trials.unknown + trials.broken;
  const unit = isDeterministic(summary) ? "virtual seconds" : "seconds of runs";
  return lines([
    `${counted(total, "trial")}: ${trials.valid} valid, ${trials.invalid} invalid, ${trials.unknown} unknown${trials.broken > 0 ? `, ${trials.broken} broken` : ""}`,
    `${counted(operations, "operation")} in ${Math.round(seconds)} ${unit}, ${cpuSeconds.toFixed(1)} CPU-seconds`,
    // If too little was checked, the gaps are the news.
    ...coverageLines(coverage, total, isVerbose() || summary.validity === "unknown"),
    ...untriedLines(coverage),
    ...broken.flatMap((each) => brokenLines(each, project)),
    ...findings.flatMap((finding, i) => findingLines(finding, i + 1, isDeterministic(summary))),
  ]);
}

export function verdictLine({ validity, reason = "", findings, trials }: HuntSummary): string {
  const [colour, text] = (
    {
      valid: [pc.green, `no violation in ${counted(trials.valid, "checked trial")}`],
      invalid: [pc.red, `${counted(findings.length, "finding")} in ${counted(trials.invalid, "trial")}`],
      unknown: [pc.yellow, printable(reason)],
      broken: [pc.red, `no violation was found, but ${counted(trials.broken, "trial")} could not be run`],
    } as const
  )[validity];
  return `\n${colour(pc.bold(validity.toUpperCase()))}  ${text}\n`;
}

function coverageLines(coverage: HuntCoverage, trials: number, inDetail: boolean): string[] {
  const {
    workloads,
    faults,
    functions,
    points,
    assertions,
    pairs,
    undecided,
    leftOut,
    features,
    lastGrowth,
  } = coverage;
  const share = ({ covered, missed }: Covered, what: string): string[] =>
    covered.length + missed.length === 0
      ? []
      : [`${covered.length} of ${covered.length + missed.length} ${what}`];
  const covered = [
    ...share(workloads, "workloads"),
    ...share(faults, "faults"),
    ...(pairs.of > 0 ? [`${pairs.covered} of ${pairs.of} workload-fault pairs`] : []),
    ...share(functions, "functions"),
    ...share(points, "coverage points"),
    ...(assertions.count > 0
      ? [`${assertions.count - assertions.unmet.length} of ${assertions.count} assertions`]
      : []),
  ];
  const missed = [
    ...listed("workloads never checked", workloads.missed),
    ...undecided.map(({ workload, reason }) => `  ${workload} was always unknown: ${brief(reason)}`),
    ...listed("faults that never took effect", faults.missed),
    ...listed("functions that never succeeded", functions.missed),
    ...listed("coverage points never reached", points.missed),
    ...assertions.unmet.map((sentence) => `  ${brief(sentence)}`),
    ...leftOutLines(leftOut.filter(({ reason }) => reason !== UNDECLARED)),
  ];
  const growth = `${counted(features, "feature")}, the last new one in trial ${lastGrowth} of ${trials}`;
  const line = `${pc.bold("covered:")} ${covered.join(", ")}`;
  if (!inDetail) return [missed.length > 0 ? `${line} (--verbose lists the rest)` : line];
  return [
    "",
    line,
    ...(features > 0 ? [`  ${growth}`] : []),
    ...(missed.length > 0 ? [pc.bold("not covered:"), ...missed] : []),
  ];
}

/** Always shown: "8 of 8 faults" would read as all that there are. */
function untriedLines({ faults, leftOut }: HuntCoverage): string[] {
  const untried = leftOut.filter(({ reason }) => reason === UNDECLARED).map(({ name }) => printable(name));
  if (untried.length === 0) return [];
  const example = printable([...faults.covered, ...faults.missed, untried[0]].join(","));
  return [
    `${pc.bold("not tried:")} ${counted(untried.length, "fault")} that the system does not declare: ${untried.join(", ")}`,
    `  to add those that it should survive, list them in its swarm.faults, or name all to try: --faults ${example}`,
  ];
}

function leftOutLines(leftOut: HuntCoverage["leftOut"]): string[] {
  const groups = new Map<string, string[]>();
  for (const { kind, name, reason } of leftOut) {
    const why = `${kind}s left out (${brief(reason)})`;
    groups.set(why, [...(groups.get(why) ?? []), name]);
  }
  return [...groups].flatMap(([why, names]) => listed(why, names));
}

function listed(what: string, names: readonly string[]): string[] {
  const more = names.length > NAMED ? `, and ${names.length - NAMED} more` : "";
  return names.length === 0 ? [] : [`  ${what}: ${printable(names.slice(0, NAMED).join(", "))}${more}`];
}

function findingLines(finding: Finding, number: number, repeats: boolean): string[] {
  const { signature, summary, also, trials, firstTrial, workloads, stored } = finding;
  const again = repeats ? "repeat" : "rerun (not deterministic)";
  return [
    "",
    `${pc.bold(`finding ${number}:`)} ${pc.red(printable(signature))}`,
    `  ${brief(summary)}`,
    ...listed(
      "also",
      also.map((other) => other.signature),
    ),
    ...listed(
      `${trials === 1 ? "trial" : `${trials} trials, first`} ${firstTrial}, ${workloads.length === 1 ? "workload" : "workloads"}`,
      workloads,
    ),
    ...(stored === undefined ? [] : [`  report: ${stored.report}`, `  ${again}: ${stored.repeat}`]),
  ];
}

function brokenLines({ summary, trials, plan }: BrokenTrials, project: Project): string[] {
  return [
    "",
    `${pc.red("broken:")} ${counted(trials, "trial")}: ${brief(summary)}`,
    `  repeat: ${repeatLine(plan, { path: "" }, project)}`,
  ];
}

function brief(text: string): string {
  return printable(text.length > EXPLAINED ? `${text.slice(0, EXPLAINED)} …` : text);
}

function lines(all: readonly string[]): string {
  return all.map((line) => `${line}\n`).join("");
}

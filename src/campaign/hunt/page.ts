/** Maps the outcome of a hunt to its page. */
import { relative } from "node:path";
import { statsOf } from "../../../cluster/files.ts";
import type { Omission, Omissions } from "../../../core/scope.ts";
import { nameOf } from "../../../reports/explain/name.ts";
import { counted } from "../../../reports/html/format.ts";
import { shortened } from "../../../reports/html/html.ts";
import { withoutStated } from "../../../reports/scope/words.ts";
import { growthFigure } from "../../../reports/summary/growth.ts";
import { type Expense, HUNT_STYLE, huntBody } from "../../../reports/summary/hunt.ts";
import type { TrackedFinding } from "../../findings/finding.ts";
import { tallyOf } from "../../findings/words.ts";
import { LIMITS } from "../../settings/limits.ts";
import { CampaignFiles, keptIn } from "../../store/campaign-files.ts";
import { readPart } from "../../store/run-files.ts";
import { rangeOf } from "../observation/unreached.ts";
import { historySection } from "../output/files.ts";
import { type Section, type Summary, span } from "../output/summary.ts";
import { MORE_TIME, MORE_TRIALS } from "../scope.ts";
import { runsIn } from "./accounts.ts";
import { titleOfStrategy } from "./accounts-output.ts";
import type { HuntOutcome } from "./outcome.ts";
import { HUNTS, summaryOfHunt, verdictWords } from "./output.ts";
import { isAmongSituations, situationsOf } from "./situations.ts";

/** How many earlier hunts the page shows. */
const NIGHTS = 14;

/** How many findings the headline names. */
const MOST_NAMES = 3;

/** `seconds` is how long the hunt took. A stored hunt does not have that figure. */
export async function pageOfHunt(outcome: HuntOutcome, store: string, seconds?: number): Promise<Summary> {
  const { sections = [], ...brief } = summaryOfHunt(outcome);
  const summary = {
    ...brief,
    ...(seconds !== undefined && { seconds }),
    sections: [...sections, ...(await detailsOfHunt(outcome, store, seconds === undefined))],
  };
  // The hunt has run the scripts of earlier findings too.
  const own = [
    ...outcome.findings,
    ...outcome.earlier.filter(({ fails, isUndecided, state }) => fails || isUndecided || state === "ongoing"),
  ];
  const page = {
    own: new Set(own.map(({ id }) => id)),
    caveats: caveatsOf(outcome),
    expenses: expensesOf(outcome),
    groups: situationsOf(outcome),
  };
  const headline = answerOf(outcome, own);
  return {
    ...summary,
    style: HUNT_STYLE,
    result: outcome.validity === "invalid" ? tallyOf(own) : outcome.validity,
    body: (parts) => huntBody({ ...summary, headline }, page, parts),
  };
}

function answerOf(outcome: HuntOutcome, own: readonly TrackedFinding[]): string {
  if (outcome.validity === "unknown") return `no verdict: ${verdictWords(outcome)}`;
  if (outcome.validity !== "invalid") return verdictWords(outcome);
  const failing = own.filter(({ fails }) => fails);
  const bugs = failing.length > 0 ? failing : own;
  const names = [...new Set(bugs.map(nameOf))];
  const shown = [...names.slice(0, MOST_NAMES), ...(names.length > MOST_NAMES ? ["…"] : [])];
  return `${counted(bugs.length, "bug")} found: ${shown.join(", ")}`;
}

/**
 * Nothing that was left out changes the decision to fix a bug. The headline of an unknown hunt already says if it needs
 * more time.
 */
function caveatsOf(outcome: HuntOutcome): Omissions {
  const { validity, scope, reason = "" } = outcome;
  if (validity === "invalid") return {};
  const { notCompared = [], notTried = [] } = withoutStated(scope, reason);
  const isForTime = ({ remedy }: Omission): boolean => remedy === MORE_TIME || remedy === MORE_TRIALS;
  return {
    notCompared,
    notTried: notTried.filter(
      (each) => !isAmongSituations(outcome, each) && (validity === "valid" || !isForTime(each)),
    ),
  };
}

/** The dearest strategy first, and the time outside the runs last. */
function expensesOf({ accounts }: HuntOutcome): Expense[] {
  const { strategies = [], otherCpuSeconds } = accounts ?? {};
  const ofRuns = strategies
    .map((each) => ({
      title: titleOfStrategy(each.strategy),
      runs: runsIn(each),
      cpuSeconds: each.cpuSeconds,
      findings: each.findings.length,
    }))
    .sort((a, b) => (b.cpuSeconds ?? 0) - (a.cpuSeconds ?? 0) || b.runs - a.runs);
  const other = { title: "Starting, shrinking and unfinished runs", cpuSeconds: otherCpuSeconds };
  return otherCpuSeconds === undefined ? ofRuns : [...ofRuns, other];
}

/** The sections that need more than the outcome. */
async function detailsOfHunt(outcome: HuntOutcome, store: string, isPast: boolean): Promise<Section[]> {
  const { system, place, started, coverage } = outcome;
  const rows = coverage.unreachedLines.map((range) => [
    span("code", rangeOf(range)),
    span("code", shortened(sourceOf(range.file, range.line, isPast ? started : undefined), 160)),
  ]);
  const past = keptIn(
    HUNTS,
    CampaignFiles.below(store, HUNTS.folder, system),
    NIGHTS,
    (hunt) => hunt === undefined || (hunt.place === place && hunt.started < started),
  );
  return [
    { title: "Lines that no run reached", from: "page", columns: ["Where", "Code"], rows, isFolded: true },
    {
      title: "Growth of coverage",
      from: "page",
      figure: await growthFigure(coverage, runsIn({ runs: outcome.trials })),
      isFolded: true,
    },
    { ...historySection("Earlier hunts", HUNTS, past), isFolded: true },
  ];
}

/**
 * A worker or a shard may name any file, so only the project's own modules are read. A file that has changed since a
 * past hunt `started` may have other code in that line.
 */
function sourceOf(file: string, line: number, started?: string): string {
  const isOwn = /\.[cm]?[jt]sx?$/.test(file) && !relative(".", file).startsWith("..");
  const isSame = isOwn && (started === undefined || (statsOf(file)?.mtime.toISOString() ?? "") <= started);
  return (isSame && readPart(file, 0, LIMITS.jsonBytes)?.toString().split("\n")[line - 1]?.trim()) || "";
}

/** The wording of findings, shared by the terminal, the page and the files for CI. */

import { describeCrossCheck } from "../../reports/explain/cause.ts";
import { nameOf } from "../../reports/explain/name.ts";
import { counted, listed } from "../../reports/html/format.ts";
import type { Bisection } from "../store/bisection.ts";
import { commitName, shortHash } from "../store/commit.ts";
import { ACCEPTED } from "./accepted.ts";
import type { TrackedFinding } from "./finding.ts";
import type { Evidence } from "./presence.ts";
import { ASSUMED_SHARE, type Rate } from "./reproducer.ts";

type Labelled = Pick<TrackedFinding, "state" | "accepted" | "known" | "regressed" | "formerSettings">;

/** How many files of a commit a sentence names. */
const MOST_FILES = 5;

export const LABELS = ["regressed", "new", "ongoing", "accepted", "known", "passing", "unconfirmed"] as const;

/** A search has only run the script of a finding whose state is "gone". So the finding is only called passing. */
export function labelOf({ state, accepted, known, regressed }: Labelled): (typeof LABELS)[number] {
  if (state === "gone") return "passing";
  if (state === "unconfirmed") return state;
  return accepted !== undefined ? "accepted" : known ? "known" : regressed ? "regressed" : state;
}

/** "2 findings: 1 new and 1 passing"; "" if there is none. */
export function tallyOf(all: readonly Labelled[]): string {
  const { length } = all.filter(({ formerSettings }) => formerSettings !== undefined);
  return length === 0
    ? tallyOfLabels(all)
    : `${tallyOfLabels(all)} (${length} found earlier with other settings)`;
}

function tallyOfLabels(all: readonly Labelled[]): string {
  const parts = LABELS.flatMap((label) => {
    const { length } = all.filter((finding) => labelOf(finding) === label);
    return length === 0 ? [] : [{ label, length }];
  });
  const [only] = parts;
  if (only === undefined) return "";
  if (parts.length === 1)
    return only.label === "unconfirmed"
      ? `${counted(only.length, "earlier finding")} still to retest`
      : counted(only.length, `${only.label} finding`);
  return `${counted(all.length, "finding")}: ${listed(parts.map(({ label, length }) => `${length} ${label === "unconfirmed" ? "still to retest" : label}`))}`;
}

/** Since when it is known and how often it was seen; "" for a new one. */
function historyOf({ id, state, seen, why, step, evidence }: TrackedFinding): string {
  const { first, last, campaigns, trials } = seen;
  const lastSeen = campaigns === 0 ? [] : [`last seen ${day(last)}`];
  const parts = {
    new: [],
    // The file of a saved bug has no history.
    ongoing:
      trials === 0
        ? []
        : [`since ${day(first)}`, `seen by ${counted(campaigns, "campaign")} in ${counted(trials, "run")}`],
    gone: [
      evidence === undefined ? "no run shows it any more" : evidenceInWords(evidence),
      ...lastSeen,
      `to rule out a partial fix, run npx faultline repro ${id}`,
    ],
    unconfirmed: [
      ...(step ? [] : [`no run of the search showed it, and ${why}`]),
      ...(evidence?.needed ? [passesInWords(evidence)] : []),
      ...lastSeen,
    ],
  };
  return parts[state].join("; ");
}

/** Why a finding is passing: "0 of 24 runs fail; at commit 4e1d2aa, 19 of 20 did". */
export function evidenceInWords(evidence: Evidence): string {
  const { counted: passes, rate, explored, isFallback } = evidence;
  if (explored !== undefined)
    return `the steps that showed it no longer fit the code, and none of ${counted(explored, "similar case")} fails in that way`;
  const instead = isFallback
    ? `its ${undecidedSteps(evidence)}, so another plan that showed it ran instead: `
    : "";
  return `${instead}0 of ${passes} runs fail${lapsedInWords(evidence)}; ${rateInWords(rate)}`;
}

/** It continues a clause about the passes. */
export function lapsedInWords({ lapsedSteps = [] }: Evidence): string {
  if (lapsedSteps.length === 0) return "";
  return `, although the store no longer serves or leads in time for step ${lapsedSteps.join(" or ")} of the script, which it need not`;
}

/** Why a later reproducer has run in place of the first. It continues "its" or "the bug's". */
export function undecidedSteps({ whyFallback }: Evidence): string {
  return `shortest steps decide nothing any more${whyFallback ? ` (${whyFallback.split("\n", 1)[0]})` : ""}`;
}

export function passesInWords({ counted: passes, needed, rate }: Evidence): string {
  return `it takes ${needed} passing runs to trust a fix, and there ${passes === 1 ? "was" : "were"} ${passes} (${rateInWords(rate)})`;
}

export function rateInWords({ failed, runs, commit }: Rate): string {
  if (failed === 0)
    return `its rate with other seeds and timings is not recorded, so 1 failure in ${1 / ASSUMED_SHARE} runs is assumed`;
  return `${commit ? `at commit ${commitName(commit)}` : "when it was last seen"}, ${failed} of ${runs} runs failed`;
}

/** Why these findings keep a campaign from being valid, if one does. */
export function whyUndecided(findings: readonly TrackedFinding[]): string | undefined {
  const open = findings.filter(({ isUndecided }) => isUndecided).map(({ id }) => id);
  return open.length === 0 ? undefined : `${listed(open)} may still be there`;
}

/** Only a bisection tells with which commit it came, since an earlier night may have missed it. "" if no commit is known. */
export function commitsOf({ appeared, bisection }: Pick<TrackedFinding, "appeared" | "bisection">): string {
  if (bisection !== undefined) return bisectionInWords(bisection);
  return appeared === undefined ? "" : `seen at commit ${commitName(appeared.at)}`;
}

function bisectionInWords({ commit: { hash, subject, files }, others, isOpen }: Bisection): string {
  const [name, oldest] = [`${shortHash(hash)}, "${subject}"`, others.at(-1)];
  if (isOpen) return `came with commit ${name}, or an earlier one`;
  if (oldest !== undefined)
    return `came with one of the ${others.length + 1} commits from ${shortHash(oldest.hash)} to ${name}`;
  const rest = files.length - MOST_FILES;
  const named = [...files.slice(0, MOST_FILES), ...(rest > 0 ? [counted(rest, "more file")] : [])];
  return `came with commit ${name}, which changed ${listed(named) || "no file"}`;
}

/** That it is back, and what has become of its acceptance. */
function returnOf({ regressed }: TrackedFinding): string[] {
  if (regressed === undefined) return [];
  const { gone, accepted } = regressed;
  return [
    `was passing on ${day(gone)}, and is back`,
    accepted === undefined ? "" : `its acceptance ("${accepted}") lapsed when it was passing`,
  ];
}

/** How many trials showed it, and where. */
export function extentOf({
  state,
  trials,
  workloads = [],
  cells = workloads,
  failed,
}: TrackedFinding): string {
  if (trials === undefined)
    return {
      new: "no run of the search showed it, but the script of a known bug did",
      ongoing: "no run of the search showed it, but the steps that once showed it still fail",
      gone: "",
      unconfirmed: "",
    }[state];
  const where =
    cells.length > 3 ? `${cells.slice(0, 2).join("; ")} and ${cells.length - 2} more` : cells.join("; ");
  const reruns =
    failed?.of &&
    `, ${failed.times < failed.of ? "flaky: " : ""}failed ${failed.times} of ${failed.of} times`;
  return `${counted(trials, "run")} in ${where}${reruns || ""}`;
}

/** What has changed about a finding, and what the user has to do. These lines are never left out. */
export function changesOf(finding: TrackedFinding): string[] {
  const { state, accepted, acceptedAs, excess, raisedLimit, changedOptions, isUndecided, why, step } =
    finding;
  return [
    acceptedAs ? `when accepted, it was "${acceptedAs}"` : [],
    excess
      ? `your acceptance does not cover this failure: ${excess}. If it is the same bug, accept it again${finding.accept ? `: ${finding.accept}` : ""}`
      : [],
    finding.formerSettings
      ? `an earlier command found it with ${listed(finding.formerSettings)}, which this command does not set`
      : [],
    finding.keptOptions ?? [],
    raisedLimit ?? [],
    changedOptions ?? [],
    finding.knownElsewhere ?? [],
    state === "gone" && accepted !== undefined
      ? `remove its entry from ${ACCEPTED}, which would excuse the bug if it came back`
      : [],
    isUndecided && step ? `not checked: ${why}. ${step}` : [],
  ].flat();
}

/** Where its runs took place, if more than one backend has had a part. */
export function backendsOf({ crossCheck, sameAs, simulated, onRealBackends = [] }: TrackedFinding): string[] {
  const lines = onRealBackends.flatMap((real) => {
    const run = real.shrunk ?? real.stored;
    return [
      `on real nodes, the same bug is ${labelOf(real)}${run ? `; report: ${run.report}` : ""}`,
      ...(real.crossCheck ? [describeCrossCheck(real.crossCheck)] : []),
    ];
  });
  if (crossCheck) lines.push(describeCrossCheck(crossCheck));
  if (sameAs) lines.push(`in the simulator, the same bug is ${sameAs}`);
  if (simulated) lines.push(`the shrunk run in the simulator: ${simulated.report}`);
  return [...new Set(lines)];
}

/** What is said of a finding besides its headline and its extent. */
export function remarksOn(finding: TrackedFinding): string[] {
  const { accepted, also = [] } = finding;
  const symptoms = [...new Set(also.map(nameOf))].filter((name) => name !== nameOf(finding));
  const stalled = [...new Set(finding.patterns?.flatMap((each) => each.stalled ?? []))];
  return [
    ...backendsOf(finding),
    ...returnOf(finding),
    commitsOf(finding),
    historyOf(finding),
    accepted === undefined ? "" : `accepted: ${accepted}`,
    ...changesOf(finding),
    finding.caveat ?? "",
    conditionsInWords(finding),
    finding.otherSettings ?? "",
    // The headline names only one of them.
    stalled.length > 1 ? `the operations ${listed(stalled)} kept failing` : "",
    symptoms.length === 0 ? "" : `other symptoms: ${symptoms.join(", ")}`,
  ].filter((remark) => remark !== "");
}

function conditionsInWords({ isFaultless, conditions }: TrackedFinding): string {
  const { needed, needless, untested } = conditions;
  return [
    isFaultless && "needs no fault",
    needed && `needs ${needed}`,
    untested && `seen with ${untested}`,
    needless && `does not need ${needless}`,
  ]
    .filter(Boolean)
    .join("; ");
}

function day(time: string): string {
  return time.slice(0, 10);
}

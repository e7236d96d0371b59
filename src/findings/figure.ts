/** A finding's headline, picture and steps, from the stored run that shows it. */

import { dirname } from "node:path";
import { EXACT_STANDBY } from "../../core/cluster/traffic/traffic.ts";
import { DURABILITY } from "../../core/result/failure.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { accountLines, lesserSteps, stepLines } from "../../reports/account/text.ts";
import { nameOf } from "../../reports/explain/name.ts";
import { isFaultless } from "../../reports/explain/needs.ts";
import { type Html, html } from "../../reports/html/html.ts";
import { safeColour } from "../../reports/html/style.ts";
import { backgroundOf, evidenceOf } from "../../reports/pages/first-screen.ts";
import type { Project } from "../project/config.ts";
import { storedStory } from "../run/run-report.ts";
import { without } from "../run/shrunk-run.ts";
import { RunDirectory } from "../store/run-directory.ts";
import type { TrackedFinding } from "./finding.ts";
import { isOfKind, Pattern } from "./pattern.ts";
import { notesOn, type ScriptNotes } from "./steps/script-notes.ts";
import { isInvariant, partsOf, type Violation, violationsOf } from "./violation.ts";

export interface Figure {
  readonly headline: string;
  readonly evidence: Html;
  readonly account?: Pick<TrackedFinding, "explanation" | "lesserSteps">;
  /** The steps beside its picture, for a finding that has no account and no script. */
  readonly steps: Pick<TrackedFinding, "steps" | "lesserSteps">;
  readonly isFaultless: boolean;
  readonly notes: ScriptNotes;
  readonly caveat: string | undefined;
}

/** Undefined if the run is too large, or shows nothing. */
export function figureOf(path: string, patterns: readonly Pattern[], project: Project): Figure | undefined {
  const story = storedStory(path, project, {}, (run) => only(patterns, run));
  if (story === undefined) return undefined;
  const colourOf = (name: string): string =>
    safeColour(story.run.result?.faults.find(({ fault }) => fault === name)?.colour);
  const explanation = accountLines(story);
  return {
    headline: story.headline,
    evidence: html`${evidenceOf(story, colourOf)}${backgroundOf(story)}`,
    notes: notesOn(story),
    caveat: story.run.result?.scope?.notTried.find(({ what }) => what === EXACT_STANDBY)?.remark,
    steps: { steps: stepLines({ ...story, note: "" }), lesserSteps: lesserSteps(story) },
    isFaultless: isFaultless(story),
    ...(explanation && { account: { explanation, lesserSteps: lesserSteps(story) } }),
  };
}

/** The headline of one violation of a stored run. It is undefined if the run is too large, or shows nothing. */
export function storedHeadline(
  path: string,
  { signature, detail }: Violation,
  project: Project,
): string | undefined {
  return storedStory(path, project, {}, (run) => only([Pattern.parse({ signature, detail })], run))?.headline;
}

/** The names of the violations with these signatures. With the `report` of their run, they are those of its headlines. */
export function namesOf(
  signatures: readonly string[],
  report: string | undefined,
  project: Project,
): string[] {
  // A worker on another machine may have kept the run.
  const path = report && RunDirectory.find(dirname(report))?.path;
  const names = [...new Set(signatures)].map((signature) => {
    const ofSignature = (run: FinishedRun): FinishedRun => {
      const all = run.result ? violationsOf({ result: run.result, history: run.history }) : [];
      const detail = all.find((each) => each.signature === signature)?.detail;
      return only([Pattern.parse({ signature, detail })], run);
    };
    return nameOf({ signature, headline: path && storedStory(path, project, {}, ofSignature)?.headline });
  });
  return [...new Set(names)];
}

/** Leaves out the other bugs that the run shows. A broken invariant keeps the anomalies that clients saw. */
function only(patterns: readonly Pattern[], run: FinishedRun): FinishedRun {
  const { result, history } = run;
  if (result === undefined) return run;
  const all = violationsOf({ result, history });
  const [own] = patterns.flatMap((pattern) => all.filter((each) => isOfKind(pattern, each)));
  if (own === undefined) return run;
  const others = all.filter((each) => each !== own);
  const rest = without(partsOf({ result, history }, others), result);
  // A comparison of the replicas that has found no bug may still show which node is stuck.
  const verdicts = rest.verdicts.filter(
    ({ checker, validity }) =>
      isInvariant(own.failure) ||
      checker === own.failure.checker ||
      checker === DURABILITY ||
      (checker === "final-state" && validity !== "invalid"),
  );
  return { ...run, result: { ...rest, verdicts } };
}

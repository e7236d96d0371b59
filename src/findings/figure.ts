/** A finding's headline, picture and steps, from the stored run that shows it. */

import { dirname } from "node:path";
import { EXACT_STANDBY } from "../../core/cluster/traffic/traffic.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { accountLines, lesserSteps, stepLines } from "../../reports/account/text.ts";
import { nameOf } from "../../reports/explain/name.ts";
import { isFaultless } from "../../reports/explain/needs.ts";
import type { Story } from "../../reports/explain/story.ts";
import { type Html, html } from "../../reports/html/html.ts";
import { safeColour } from "../../reports/html/style.ts";
import { backgroundOf, evidenceOf } from "../../reports/pages/first-screen.ts";
import type { Project } from "../project/config.ts";
import { storedStory } from "../run/run-report.ts";
import { without } from "../run/shrunk-run.ts";
import { RunDirectory } from "../store/run-directory.ts";
import type { TrackedFinding } from "./finding.ts";
import { isOfKind, type Kind, type Pattern } from "./pattern.ts";
import { notesOn, type ScriptNotes } from "./steps/script-notes.ts";
import { partsOf, violationsOf } from "./violation.ts";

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
  const story = storyOfBug(path, patterns, project);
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

/** The headline of the bug with these kinds of violation. It is undefined if the run is too large, or shows nothing. */
export function storedHeadline(path: string, kinds: readonly Kind[], project: Project): string | undefined {
  return storyOfBug(path, kinds, project)?.headline;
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
      return only(
        all.filter((each) => each.signature === signature),
        run,
      );
    };
    return nameOf({ signature, headline: path && storedStory(path, project, {}, ofSignature)?.headline });
  });
  return [...new Set(names)];
}

function storyOfBug(path: string, kinds: readonly Kind[], project: Project): Story | undefined {
  return storedStory(path, project, {}, (run) => only(kinds, run));
}

/** The run without the other bugs that it shows. A run of one bug stays as it is, and so keeps its report's headline. */
function only(kinds: readonly Kind[], run: FinishedRun): FinishedRun {
  const { result, history } = run;
  if (result === undefined) return run;
  const all = violationsOf({ result, history });
  const others = all.filter((each) => !kinds.some((kind) => isOfKind(kind, each)));
  if (others.length === all.length) return run;
  return { ...run, result: without(partsOf({ result, history }, others), result) };
}

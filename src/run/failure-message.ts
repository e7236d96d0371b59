/** What a test runner prints for a run that has not passed. */
import { resolve } from "node:path";
import { accountLines, stepLines } from "../../reports/account/text.ts";
import type { Project } from "../project/config.ts";
import { storedStory } from "./run-report.ts";
import type { StoredRun } from "./stored-run.ts";

/** A long story is left to the report, except for its end. */
const MOST_STEPS = 20;

/** The headline, the steps, and a labelled line for each of the `facts`, for the report and for the command to repeat the run. */
export function failureMessage(
  run: StoredRun,
  project: Project,
  facts: { readonly [label: string]: string },
): string {
  const { result, directory, report, repeat } = run;
  const story = result.validity === "invalid" ? storedStory(directory.path, project, run) : undefined;
  const verdict = { valid: "Vacuous: ", unknown: "Unknown: ", invalid: "" }[result.validity];
  const steps = story ? (accountLines(story) ?? stepLines(story)) : [];
  const shown = steps.length > MOST_STEPS ? ["  …", ...steps.slice(-MOST_STEPS)] : steps;
  const labelled = Object.entries({ ...facts, Report: resolve(report), Repeat: repeat });
  const width = Math.max(...labelled.map(([label]) => label.length));
  return [
    `${verdict}${story?.headline ?? result.summary}`,
    ...shown.map((line) => `  ${line}`),
    ...labelled.map(([label, text]) => `  ${label.padEnd(width)}  ${text}`),
  ].join("\n");
}

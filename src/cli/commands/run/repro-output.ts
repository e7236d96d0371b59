/** What `faultline repro` prints of a scenario. A file is the user's text, so its words are made printable. */

import { styleText } from "node:util";
import { suggestion } from "../../../../core/plan.ts";
import { mergeScopes, type Scope } from "../../../../core/scope.ts";
import { assignmentOf, describeLoss, lostWritesOf } from "../../../../reports/explain/lost-writes.ts";
import { capital } from "../../../../reports/html/format.ts";
import { remarksBeside } from "../../../../reports/scope/words.ts";
import type { Answer } from "../../../findings/gone.ts";
import { huntJson, huntSentences, passesSentence } from "../../../findings/gone-words.ts";
import { evidenceOf } from "../../../findings/presence.ts";
import { setFlags } from "../../../run/repeat-line.ts";
import type { StoredRun } from "../../../run/stored-run.ts";
import { type Outcome, shownBy } from "../../../scenarios/runner.ts";
import { type FormName, formOf, type Scenario } from "../../../scenarios/scenario.ts";
import { outcomeInWords } from "../../../scenarios/words.ts";
import { isVerbose } from "../../output/output.ts";
import {
  explanationOf,
  headlineOf,
  lastStageLines,
  omissionLines,
  runJson,
  scriptOf,
} from "../../output/print.ts";
import { printable, verdictLabel } from "../../output/terminal.ts";
import { indented } from "../../output/verdict.ts";

/** One stored run of a form. Its `code` is 0 if the run showed what the form should show. */
export interface Attempt extends Pick<Outcome<StoredRun>, "run" | "code"> {
  /** Counted from 1. */
  readonly number: number;
}

export interface Shown extends Outcome<StoredRun> {
  readonly form: FormName;
  /** All stored runs of the form, in their order. */
  readonly attempts: readonly Attempt[];
  /** For the right form of a saved bug: what its hunt has shown, or why none ran. */
  readonly answer?: Answer;
}

const VERDICTS = ["valid", "invalid", "unknown"] as const;
/** How many lost writes are named without `--verbose`. */
const MOST_LOST = 6;

/** The label of each form's row, and its conclusion by its exit code. */
const FORM_WORDS: { readonly [form in FormName]: { doing: string; conclusions: readonly string[] } } = {
  broken: {
    doing: "with the bug",
    conclusions: ["the bug is reproduced", "another violation has shown", "the bug is not reproduced"],
  },
  right: {
    doing: "with the fix",
    conclusions: ["the fix passes", "the fix fails", "the test of the fix is inconclusive"],
  },
};

/** `changes` are the flags of `--set`. With them, the scenario's own words may be untrue of its runs. */
export function headingLines({ name, summary, story, broken }: Scenario, changes: string): string[] {
  const told = isVerbose() ? story : undefined;
  const text = changes === "" ? told : `These runs differ from the scenario by ${changes}.`;
  return [
    `${styleText("bold", printable(name))}${summary === undefined ? "" : `: ${printable(summary)}`}`,
    ...(text === undefined ? [] : ["", printable(text)]),
    ...(text !== undefined || broken !== undefined ? [""] : []),
  ];
}

/** Announces a run, and says why the `previous` attempt was not enough. */
export function attemptLine(
  scenario: Scenario,
  form: FormName,
  number: number,
  limit: number | undefined,
  previous: Attempt | undefined,
): string {
  const which = scenario.broken === undefined ? "" : `${FORM_WORDS[form].doing}, `;
  const why = previous?.code ? `; attempt ${previous.number} ${failureOf(previous)}` : "";
  // A run that should pass is repeated only if it was inconclusive. "Attempt 1 of 3" would suggest that it may fail twice.
  const isLimitShown = limit !== undefined && (form === "broken" || number > 1);
  const count = isLimitShown ? `attempt ${number} of at most ${limit}` : `run ${number}`;
  return printable(`${scenario.name}: ${which}${count}${why}`);
}

/** Completes a sentence that begins with the attempt. */
function failureOf({ run }: Attempt): string {
  const { validity, summary } = run.result;
  if (validity === "invalid") return `had an unexpected violation: ${headlineOf(run)}`;
  return validity === "valid" ? "did not show the bug" : `was inconclusive: ${summary}`;
}

/** The attempts that failed, besides the run that is shown. A scenario file expects some passes, and only counts them. */
function failedAttempts({ isDemonstration }: Scenario, { attempts, run }: Shown): Attempt[] {
  return attempts.filter(
    (each) =>
      each.run !== run && each.code !== 0 && (isDemonstration || each.run.result.validity !== "valid"),
  );
}

function attemptLines(scenario: Scenario, shown: Shown): string[] {
  return failedAttempts(scenario, shown).flatMap((each) => [
    printable(`attempt ${each.number} ${failureOf(each)}`),
    `  its report: ${each.run.report}`,
  ]);
}

export function formLines(scenario: Scenario, shown: readonly Shown[], changes: string): string[] {
  return scenario.broken === undefined
    ? shown.flatMap((each) => regressionLines(scenario, each))
    : [...comparisonLines(scenario, shown, changes), ...relatedLines(scenario)];
}

function relatedLines({ related }: Scenario): string[] {
  if (related === undefined) return [];
  const width = Math.max(...related.scenarios.map(({ name }) => name.length));
  const rows = related.scenarios.map(({ name, summary }) => `repro ${name.padEnd(width)}  ${summary}`);
  return ["", related.why, ...indented(rows)];
}

/** The outcome of a form in one line. */
function wordsOf(scenario: Scenario, shown: Shown): string {
  const { form, answer } = shown;
  if (answer?.foundIn || answer?.newFailure) return huntSentences(answer)[0] as string;
  return answer?.explored === undefined ? outcomeInWords(scenario, form, shown) : passesSentence(answer);
}

/** What follows that line: the rest of what the hunt has shown, and the script that it has found. */
function huntLines({ answer, run }: Shown): string[] {
  if (answer === undefined) return [];
  const sentences = huntSentences(answer).map(printable);
  if (answer.newFailure !== undefined) return sentences.slice(1);
  if (answer.foundIn === undefined) return sentences;
  return [...sentences.slice(1), ...(explanationOf(run)?.flatMap(({ lines }) => lines) ?? scriptOf(run))];
}

function regressionLines(scenario: Scenario, shown: Shown): string[] {
  const { code, run } = shown;
  const words = printable(wordsOf(scenario, shown));
  const verdict = `${verdictLabel(VERDICTS[code])}  ${code === 1 ? printable(headlineOf(run)) : words}`;
  const lines = [
    ...(code === 1 ? [words, ...lastStageLines(run)] : []),
    ...huntLines(shown),
    ...(code === 1 && shownBy(scenario, run) ? adviceOf(scenario) : []),
    ...omissionLines(run.result),
    ...remarksOn(scenario, run),
    `report: ${run.report}`,
    ...(code === 0 ? [] : [`repeat: ${run.repeat}`]),
    ...attemptLines(scenario, shown),
  ];
  return [verdict, ...indented(lines)];
}

function comparisonLines(scenario: Scenario, shown: readonly Shown[], changes: string): string[] {
  const all: string[] = [];
  const wayOf = (form: FormName): string => {
    const { way, settings } = formOf(scenario, form);
    return changes === ""
      ? printable(way ?? (setFlags(settings).join(" ") || "with no setting changed"))
      : "with --set";
  };
  const width = Math.max(...shown.map(({ form }) => wayOf(form).length));
  for (const each of shown) {
    const { form, code, run, presence } = each;
    const isCounted = form === "right" && presence !== undefined && code !== 1;
    const found = isCounted ? wordsOf(scenario, each) : headlineOf(run);
    all.push(`${FORM_WORDS[form].doing}  ${wayOf(form).padEnd(width)}  ${printable(found)}`);
  }
  if (scenario.right.none) all.push(`there is no fix to run: ${printable(scenario.right.none)}`);
  const observed = isVerbose() ? observedIn(scenario, shown) : [];
  for (const line of [...observed, ...lostIn(shown), ...adviceOf(scenario)]) all.push("", line);
  all.push("");
  const repeated = shown.find(({ code }) => code !== 0) ?? shown[0];
  const advice =
    changes === ""
      ? "the bug does not show in every run; raise --trials to try more often"
      : `${changes} may have removed the bug; if not, raise --trials to try more often`;
  all.push(conclusionOf(shown));
  for (const each of shown) {
    const { form, code, run, presence } = each;
    const failed = attemptLines(scenario, each);
    const number = each.attempts.find((attempt) => attempt.run === run)?.number;
    const isMissed = form === "broken" ? code !== 0 : code === 1 && presence !== undefined;
    const lines = [
      ...(isMissed ? [code === 2 && !presence ? advice : printable(wordsOf(scenario, each))] : []),
      ...huntLines(each),
      ...omissionLines(run.result, "the report", true),
      ...(scenario.isDemonstration ? [] : remarksOn(scenario, run)),
      `report: ${run.report}`,
      ...(isVerbose() || each === repeated ? [`repeat: ${run.repeat}`] : []),
      ...failed,
    ];
    const label = `${FORM_WORDS[form].doing}${failed.length > 0 ? `, in attempt ${number}` : ""}:`;
    all.push(...indented([label, ...indented(lines)]));
  }
  return all;
}

/** Such as "The bug is reproduced, and the fix passes." */
function conclusionOf(shown: readonly Shown[]): string {
  const [first, second] = shown.map(({ code }) => code === 0);
  const clauses = shown.map(({ form, code }) => FORM_WORDS[form].conclusions[code]);
  const sentence = `${capital(clauses.join(first === second ? ", and " : ", but "))}.`;
  return styleText(["bold", first && second !== false ? "green" : "red"], sentence);
}

/** The checker's explanation of the broken form's anomaly. */
function observedIn(scenario: Scenario, shown: readonly Shown[]): string[] {
  const { run } = shown.find(({ form }) => form === "broken") ?? {};
  const failure = run && shownBy(scenario, run)?.failure;
  const verdict = run?.result.verdicts.find(({ checker }) => checker === failure?.checker);
  const anomaly = verdict?.anomalies.find(({ name }) => name === failure?.anomaly);
  return paragraph("Observed.", anomaly?.explanation);
}

/** The acknowledged writes that the broken form has lost. */
function lostIn(shown: readonly Shown[]): string[] {
  const { run } = shown.find(({ form }) => form === "broken") ?? {};
  const lost = run && lostWritesOf(run);
  if (lost === undefined) return [];
  const named = lost.writes.slice(0, isVerbose() ? undefined : MOST_LOST).map(assignmentOf);
  const more = lost.count > named.length ? `, and ${lost.count - named.length} more (see the report)` : "";
  const legend = lost.writes.some(({ key }) => key !== "") ? " (key=value)" : "";
  return paragraph("Lost.", `${describeLoss(lost)}${legend}: ${named.join(", ")}${more}.`);
}

/** Those of the run, and one on each misspelt checker. Some checkers have a verdict only if they fail. */
function remarksOn({ anomalies }: Scenario, { result }: StoredRun): string[] {
  const checkers = result.verdicts.map(({ checker }) => checker);
  const typos = anomalies.flatMap((anomaly) => {
    const [name = ""] = anomaly.split(": ");
    const advice = suggestion(name, checkers);
    return !checkers.includes(name) && advice.endsWith("?")
      ? `anomaly: no checker ${name} ran; ${advice}`
      : [];
  });
  return [...remarksBeside(result), ...typos].map((remark) => printable(remark));
}

function adviceOf({ symptom, remedy }: Scenario): string[] {
  return [...paragraph("Symptom.", isVerbose() ? symptom : undefined), ...paragraph("Fix.", remedy)];
}

function paragraph(title: string, text: string | undefined): string[] {
  return text === undefined ? [] : [`${styleText("bold", title)} ${printable(text)}`];
}

/** What `--json` has of one scenario. */
export function scenarioJson(scenario: Scenario, shown: readonly Shown[]): { readonly scope: Scope } {
  const forms = shown.map((each) => {
    const { form, code, run, presence, variation, answer } = each;
    return {
      form,
      expected: code === 0,
      ...(presence && { presence: presence.state, ...evidenceOf(presence), why: presence.why, variation }),
      ...(answer && huntJson(answer)),
      ...runJson(run),
      failedAttempts: failedAttempts(scenario, each).map(({ number, run: { result, report } }) => ({
        attempt: number,
        validity: result.validity,
        summary: result.summary,
        report,
      })),
    };
  });
  const scope = mergeScopes(shown.map(({ run }) => run.result.scope));
  const json = { scenario: scenario.name, forms, scope };
  return json;
}

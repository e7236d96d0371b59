/** What `faultline repro` prints of a scenario. */

import { suggestion } from "../../../../core/plan/names.ts";
import { mergeScopes, type Scope } from "../../../../core/scope.ts";
import { assignmentOf, describeLoss, lostWritesOf } from "../../../../reports/explain/lost-writes.ts";
import { capital, listed } from "../../../../reports/html/format.ts";
import { remarksBeside } from "../../../../reports/scope/words.ts";
import { answerLines, type Field, fieldsOf, indented, verdictLine } from "../../../campaign/output/layout.ts";
import { span, type Text } from "../../../campaign/output/summary.ts";
import type { Answer } from "../../../findings/gone.ts";
import { huntJson, huntLines, UNFIT } from "../../../findings/gone-words.ts";
import { evidenceOf } from "../../../findings/presence.ts";
import { setFlags } from "../../../run/repeat-line.ts";
import type { StoredRun } from "../../../run/stored-run.ts";
import { type Outcome, shownBy } from "../../../scenarios/runner.ts";
import { type FormName, formOf, type Scenario } from "../../../scenarios/scenario.ts";
import { outcomeInWords } from "../../../scenarios/words.ts";
import { explain } from "../../output/explained.ts";
import { isVerbose } from "../../output/output.ts";
import { faultsIn, headlineOf, repeatLabel, runJson, scopeOf, stepsOf } from "../../output/print.ts";
import { printable } from "../../output/terminal.ts";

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
export function headingLines({ name, summary, story, broken }: Scenario, changes: string): Text[] {
  const told = isVerbose() ? story : undefined;
  const text = changes === "" ? told : `These runs differ from the scenario by ${changes}.`;
  return [
    [span("strong", name), summary && `: ${summary}`],
    ...(text === undefined ? [] : ["", text]),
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

function attemptFields(scenario: Scenario, shown: Shown): Field[] {
  const which = scenario.broken === undefined ? "" : `${FORM_WORDS[shown.form].doing}, `;
  const texts = failedAttempts(scenario, shown).map(
    (each) => `${which}attempt ${each.number} ${failureOf(each)}; report: ${each.run.report}`,
  );
  return fieldsOf("Warning", texts);
}

export function formLines(scenario: Scenario, shown: readonly Shown[], changes: string): Text[] {
  return scenario.broken === undefined
    ? shown.flatMap((each) => regressionLines(scenario, each))
    : comparisonLines(scenario, shown, changes);
}

/** The outcome of a form in one line. */
function wordsOf(scenario: Scenario, shown: Shown): string {
  const { form, answer } = shown;
  if (answer?.foundIn || answer?.newFailure) return huntLines(answer)[0]?.[1] ?? "";
  return answer?.explored === undefined ? outcomeInWords(scenario, form, shown) : `the script ${UNFIT}`;
}

/** The rest of what the hunt has shown. */
function huntFields({ answer }: Shown): Field[] {
  const isInWords = answer?.newFailure !== undefined || answer?.foundIn !== undefined;
  return answer ? huntLines(answer, isVerbose()).slice(isInWords ? 1 : 0) : [];
}

/** The steps that a hunt has found are new to the user. */
function foundSteps({ answer, run }: Shown): Text[] {
  return answer?.foundIn === undefined ? [] : stepsOf(run);
}

function regressionLines(scenario: Scenario, shown: Shown): Text[] {
  const { code, run } = shown;
  const words = wordsOf(scenario, shown);
  return answerLines({
    details: [...foundSteps(shown), ...indented(code === 1 ? (explain(run)?.context ?? []) : [])],
    verdict: verdictLine(VERDICTS[code], code === 1 ? headlineOf(run) : words),
    fields: [
      ["Runs", code === 1 ? words : undefined],
      ...huntFields(shown),
      ...(code === 1 && shownBy(scenario, run) ? adviceOf(scenario) : []),
      ...scopeOf(run.result),
      ...fieldsOf("Note", remarksOn(scenario, run)),
      ...attemptFields(scenario, shown),
      ["Report", run.report],
      [repeatLabel(run.plan), code === 0 ? undefined : run.repeat],
    ],
  });
}

function comparisonLines(scenario: Scenario, shown: readonly Shown[], changes: string): Text[] {
  const { right, related, isDemonstration } = scenario;
  const width = Math.max(...shown.map(({ run }) => run.result.validity.length));
  const rows = shown.map(({ form, run: { result } }): Text => {
    const { way, settings } = formOf(scenario, form);
    const how =
      changes === "" ? (way ?? (setFlags(settings).join(" ") || "with no setting changed")) : "with --set";
    return [
      `  ${capital(FORM_WORDS[form].doing)}  `,
      span(result.validity, result.validity.toUpperCase().padEnd(width)),
      `  ${how}`,
    ];
  });
  const advice =
    changes === ""
      ? "the bug does not show in every run; raise --trials to try more often"
      : `${changes} may have removed the bug; if not, raise --trials to try more often`;
  const broken = shown.find(({ form }) => form === "broken");
  const outcomes = shown.flatMap((each): Field[] => {
    const { form, code, run, presence } = each;
    const isMissed = form === "broken" ? code !== 0 : presence !== undefined;
    const isInconclusive = run.result.validity === "unknown" || (form === "right" && code === 2);
    return [
      [
        form === "broken" ? "Seen" : "With fix",
        run.result.validity === "invalid" || (isInconclusive && !presence) ? headlineOf(run) : undefined,
      ],
      ["Runs", isMissed ? (code === 2 && !presence ? advice : wordsOf(scenario, each)) : undefined],
      ...huntFields(each),
    ];
  });
  const caveats = shown.flatMap((each) => [
    ...scopeOf(each.run.result, false, true),
    ...fieldsOf("Note", isDemonstration ? [] : remarksOn(scenario, each.run)),
    ...attemptFields(scenario, each),
  ]);
  const unexpected = shown.filter(({ code }) => code !== 0);
  const linked = isVerbose()
    ? shown
    : [...new Set([broken ?? shown[0], ...unexpected])].flatMap((each) => each ?? []);
  const repeated = isVerbose() ? shown : unexpected.slice(0, 1);
  return answerLines({
    details: [...rows, ...shown.flatMap(foundSteps)],
    verdict: conclusionOf(shown),
    fields: [
      ["Faults", broken && faultsIn(broken.run.result)],
      ...outcomes,
      ["Observed", isVerbose() ? observedIn(scenario, broken?.run) : undefined],
      ["Lost", lostIn(broken?.run)],
      ...adviceOf(scenario),
      ["Note", right.none && `there is no fix to run: ${right.none}`],
      // Both runs mostly have the same caveats.
      ...new Map(caveats.map((each) => [JSON.stringify(each), each])).values(),
      ...fieldsOf(
        "Report",
        linked.map(({ run }) => run.report),
      ),
      ...repeated.map(({ run }): Field => [repeatLabel(run.plan), run.repeat]),
      ["More", related && `${related.why} ${listed(related.scenarios.map(({ name }) => name))}`],
    ],
  });
}

/** Such as "The bug is reproduced, and the fix passes." */
function conclusionOf(shown: readonly Shown[]): Text {
  const [first, second] = shown.map(({ code }) => code === 0);
  const clauses = shown.map(({ form, code }) => FORM_WORDS[form].conclusions[code]);
  const sentence = `${capital(clauses.join(first === second ? ", and " : ", but "))}.`;
  return span(first && second !== false ? "valid" : "invalid", sentence);
}

/** The checker's explanation of the broken form's anomaly. */
function observedIn(scenario: Scenario, run: StoredRun | undefined): string | undefined {
  const failure = run && shownBy(scenario, run)?.failure;
  const verdict = run?.result.verdicts.find(({ checker }) => checker === failure?.checker);
  const anomaly = verdict?.anomalies.find(({ name }) => name === failure?.anomaly);
  return anomaly?.explanation;
}

/** The acknowledged writes that the broken form has lost. */
function lostIn(run: StoredRun | undefined): string | undefined {
  const lost = run && lostWritesOf(run);
  if (lost === undefined || !isVerbose()) return lost && describeLoss(lost);
  const legend = lost.writes.some(({ key }) => key !== "") ? " (key=value)" : "";
  return `${describeLoss(lost)}${legend}: ${lost.writes.map(assignmentOf).join(", ")}`;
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
  return [...remarksBeside(result), ...typos];
}

/** The report has the whole remedy. */
function adviceOf({ symptom, remedy }: Scenario): Field[] {
  return [
    ["Symptom", isVerbose() ? symptom : undefined],
    ["Fix", isVerbose() ? remedy : remedy?.split(/(?<=\.) (?=[A-Z])/, 1)[0]],
  ];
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

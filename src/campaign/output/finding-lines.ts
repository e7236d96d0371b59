/** The findings of a campaign on a terminal: for each its headline, its steps and a few labelled lines. */
import { counted, listed } from "../../../reports/html/format.ts";
import { abridged } from "../../../reports/html/remedy.ts";
import { backendsOf, changesOf, commitsOf, extentOf, labelOf } from "../../findings/words.ts";
import { commandsOf, factsOf, signatureLine, toneOfFinding } from "./finding.ts";
import { type Field, fieldLines, fieldsOf, indented } from "./layout.ts";
import { shortAccount, shortScript } from "./steps.ts";
import { type Shown, span, type Text } from "./summary.ts";

/** How many failing findings have their steps, and how many findings without news have a line. */
const MOST = { explained: 3, quiet: 5 };
const LONGEST_HEADLINE = 400;

/** A paragraph for each finding that is explained, and one for all others. The failing findings come last. */
export function findingsLines(findings: readonly Shown[], isVerbose: boolean): Text[][] {
  if (isVerbose) return findings.map(wholeLines);
  const explained = findings.filter(({ fails }) => fails).slice(0, MOST.explained);
  const others = findings.filter((each) => !explained.includes(each));
  const isQuiet = (each: Shown): boolean => !each.fails && !each.isUndecided && changesOf(each).length === 0;
  const unnamed = others.filter(isQuiet).slice(MOST.quiet);
  const rest = span("muted", `and ${counted(unnamed.length, "more finding")} without news`);
  const named = others
    .filter((each) => !unnamed.includes(each))
    .flatMap((each) => [titleOf(each), ...fieldLines([...warningsOf(each), ...nextStepOf(each)])]);
  return [[...named, ...(unnamed.length > 0 ? [rest] : [])], ...explained.map(explainedLines)];
}

function titleOf(finding: Shown, longest = LONGEST_HEADLINE): Text {
  const { id, headline, workloads = [], cells = workloads } = finding;
  const tests = cells.length > 2 ? counted(cells.length, finding.cells ? "test" : "workload") : listed(cells);
  const state = `${labelOf(finding)}${tests && ` in ${tests}`}`;
  return [span(toneOfFinding(finding), `${id}  ${state}`), "  ", span("strong", abridged(headline, longest))];
}

function explainedLines(finding: Shown): Text[] {
  const { stored, shrunk: run = stored, script, explanation, livelock, repro, bisection } = finding;
  const { needed, untested } = finding.conditions;
  const needs = [needed || [], finding.isFaultless ? "no fault" : []].flat().join(", and ");
  const isRemarkable = finding.trials === undefined || finding.failed !== undefined;
  return [
    titleOf(finding),
    ...stepsOf(finding, false),
    ...fieldLines([
      ["Livelock", script ? undefined : livelock],
      // An account says itself what the finding needs.
      ["Needs", explanation ? undefined : needs],
      ["Seen with", explanation || needed ? undefined : untested],
      ["Seen", isRemarkable ? extentOf(finding) : undefined],
      ["Commit", bisection && commitsOf(finding)],
      ...fieldsOf("Backend", backendsOf(finding).slice(0, 2)),
      ...warningsOf(finding),
      ["Report", run?.report],
      ["Repeat", repro ?? run?.repeat],
    ]),
  ];
}

function warningsOf(finding: Shown): Field[] {
  const { caveat, stored, shrunk } = finding;
  return fieldsOf("Warning", [
    ...changesOf(finding),
    caveat,
    shrunk?.nondeterminism ?? stored?.nondeterminism,
  ]);
}

/** A night runs only the script of an earlier finding, which a partial fix can pass. */
function nextStepOf({ fails, state, repro }: Shown): Field[] {
  return [[fails ? "Repeat" : "Confirm", fails || state === "gone" ? repro : undefined]];
}

function wholeLines(finding: Shown): Text[] {
  const { stored, shrunk: run = stored } = finding;
  return [
    titleOf(finding, Infinity),
    ...(finding.fails ? stepsOf(finding, true) : []),
    ...indented([...factsOf(finding).filter(Boolean), signatureLine(finding)]),
    ...fieldLines([["Report", run?.report]]),
    ...indented(commandsOf(finding).map((each) => each.join(": "))),
  ];
}

/** A whole script has the settings that make it a plan. */
function stepsOf({ script = [], explanation, steps, lesserSteps }: Shown, isWhole: boolean): Text[] {
  return [
    ...indented(isWhole ? script : shortScript(script), "    "),
    ...indented(shortAccount(explanation ?? steps ?? [], isWhole ? [] : lesserSteps)),
  ];
}

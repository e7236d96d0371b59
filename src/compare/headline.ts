/** The result of a comparison in one sentence. */
import { capital, counted, listed } from "../../reports/html/format.ts";
import { COMPARED, findMetric } from "../metrics/table.ts";
import { nounOf } from "../metrics/words.ts";
import {
  type Comparison,
  doubtsIn,
  isUnknown,
  LETTERS,
  movementOf,
  rowsIn,
  type Sides,
  type Standing,
  shortTitle,
  type Titled,
} from "./comparison.ts";
import { namesOfFindings } from "./findings.ts";
import { ANOMALIES, VERDICTS, WHOLE_RUN } from "./runs.ts";
import { FINDINGS, SCRIPTS, STATES } from "./suites.ts";

export function headlineOf(compared: Comparison, sides = LETTERS): string {
  const { newFailingTests = [], worse } = compared;
  const answer = answerOf(compared, sides);
  if (newFailingTests.length === 0 || worse) return answer;
  const names = listed(newFailingTests.map((id) => `"${id}"`));
  const failing = newFailingTests.length === 1 ? `test ${names} fails` : `tests ${names} fail`;
  return `${answer.replace(/\.$/, "")}. The new or edited ${failing} on both sides.`;
}

function answerOf(compared: Comparison, { a, b }: Sides): string {
  const { kind, worse, scope } = compared;
  if (isUnknown(compared))
    return doubtsIn(compared)[0] ?? `${capital(a)} and ${b} have nothing in common that could be compared.`;
  const all = rowsIn(compared);
  const having = (wanted: Standing): Titled[] => all.filter(({ standing }) => standing === wanted);
  if (worse) {
    // A fix may cost time, and the reader has to weigh both.
    const rarer = having("better").find(({ title }) => title === FINDINGS || title === ANOMALIES);
    const gain = rarer ? ` But ${clauseOf(rarer)}.` : "";
    return `${capital(b)} is worse: ${inWords(having("worse"), kind)}${gain}`;
  }
  const slower = having("other").filter(({ seeds }) => seeds && kind === "suites");
  if (slower.length > 0)
    return `${capital(b)} is slower, but within the suite's maxSlowdown: ${inWords(slower, kind)}`;
  if (having("better").length > 0) return `${capital(b)} is better: ${inWords(having("better"), kind)}`;
  const isPartial = kind === "tunings" && scope.notCompared.length > 0;
  return `${capital(b)} is not worse than ${a}${isPartial ? " in the configurations that could be compared" : ""}.`;
}

/** Names the most telling of the rows. The tables have the others. */
function inWords(rows: readonly Titled[], kind: Comparison["kind"]): string {
  // A bug speaks for the verdicts and the tests that it fails.
  const bugs = rows.filter(({ title }) => title === FINDINGS || title === ANOMALIES);
  const row = (bugs.find(({ isNew }) => isNew) ?? bugs[0] ?? rows[0]) as Titled;
  return kind === "tunings" ? `${clauseOfStudy(row)} (${shortTitle(row.title)}).` : `${clauseOf(row)}.`;
}

function clauseOf(row: Titled): string {
  const { title, name, a, b, standing, isNew, findings } = row;
  const isWorse = standing === "worse";
  if (title === FINDINGS) {
    const bug = findings?.length === 1 ? `the finding ${namesOfFindings(findings)}` : `the anomaly "${name}"`;
    return `${bug} is ${isNew ? "new" : isWorse ? "more frequent" : "rarer"}`;
  }
  if (title === SCRIPTS) return `the script of the known bug ${name} now fails`;
  if (title === ANOMALIES) {
    const cases = `${row.bounds ? "at least " : ""}${counted(Number(isWorse ? b : a), "case")}`;
    return `the violation "${name}" is ${isWorse ? `new (${cases})` : `gone (${cases} in A)`}`;
  }
  if (title === STATES) return `the test "${name}" is ${b === "unknown" ? "more often inconclusive" : b}`;
  if (title === VERDICTS) return `the verdict of ${name === WHOLE_RUN ? "the run" : name} is ${b}`;
  const figure = COMPARED.find((each) => name.startsWith(each.key));
  if (figure === undefined) return `${name} ${movementOf(row)}`;
  const where = name.slice(figure.key.length).replace(/^: (.*)/s, ' in "$1"');
  return `the ${figure.noun}${where} ${movementOf(row, figure.unit)}`;
}

function clauseOfStudy(row: Titled): string {
  const metric = findMetric(row.name);
  if (metric === undefined) return row.standing === "worse" ? "a guarantee is broken" : "the guarantees hold";
  const limit = row.limit === undefined ? "" : `, with a limit of ${row.limit}`;
  return `the ${nounOf(row.name)} ${movementOf(row, metric.unit)}${limit}`;
}

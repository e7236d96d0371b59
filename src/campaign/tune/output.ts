import { counted } from "../../../reports/html/format.ts";
import { shortened } from "../../../reports/html/html.ts";
import { sectionOfTable, toApply } from "../../../reports/study/table.ts";
import type { Listing } from "../output/files.ts";
import { verdictTest } from "../output/junit.ts";
import { type Section, type Summary, span, type TestCase } from "../output/summary.ts";
import { MORE_TIME } from "../scope.ts";
import { asksForLimits } from "./answer/conditions.ts";
import { Conclusion } from "./conclusion.ts";
import { isUnchecked, serverLimitIn, violationIn } from "./flaws.ts";
import { isAlone } from "./impossible.ts";
import { detailsOf } from "./page/details.ts";
import { overviewOf, repeatWord, wasInterrupted } from "./page/overview.ts";
import type { Rated } from "./rated.ts";
import { isOpen } from "./standing.ts";
import type { Study } from "./study.ts";
import { isLateViolation } from "./unfinished.ts";

export const TUNINGS: Listing<Conclusion> = {
  folder: "tunings",
  file: "tuning.json",
  schema: Conclusion,
  describe: (stored) => ({
    headline: [
      span("strong", shortened(stored.study.question, 200)),
      ` ${shortened(headlineOf(stored), 300)}`,
    ],
  }),
};

/** Only the head of a stored study is validated, and one damaged study must not break a list of many. */
function headlineOf(stored: Conclusion): string {
  try {
    return overviewOf(stored).headline;
  } catch {
    return stored.answer;
  }
}

/**
 * A study fails if it was interrupted, ran out of time or is vacuous, or if a configuration is incomplete. With a goal, some configuration
 * must be within the limits. Without a goal, each configuration needs a run that was checked, and not all may be ruled out.
 */
export function summaryOfTuning(conclusion: Conclusion): Summary {
  const { study, rated, answer, scope, vacuous, confirmation, times, outOfTime } = conclusion;
  const secondsOf = ({ setting, network }: Rated): number =>
    times?.find((each) => each.setting === setting && each.network === network)?.seconds ?? 0;
  const isAnswered =
    !confirmation?.isIncomplete &&
    !isAlone(study, conclusion.skipped) &&
    rated.every(({ incomplete }) => incomplete === undefined) &&
    (study.goal === undefined
      ? !rated.some((each) => isUnchecked(each) && !serverLimitIn(each)) &&
        rated.some(({ standing }) => standing !== "bad")
      : rated.some(({ standing }) => standing === "best"));
  const isWhole = !wasInterrupted(conclusion) && outOfTime === undefined;
  const hasFailed =
    rated.some(
      (each) => each.readings.some(isLateViolation) || (outOfTime?.isUnrated && violationIn(each)),
    ) || confirmation?.rated.some(violationIn);
  const exitCode = hasFailed ? 1 : isAnswered && isWhole && vacuous === undefined ? 0 : 2;
  const isLimitOpen = asksForLimits(study) && rated.some(({ keepsLimits }) => keepsLimits === undefined);
  const verdict = exitCode === 0 && !rated.some(isOpen) && !isLimitOpen ? "valid" : "unknown";
  const { headline, command, origin, notes, caveats, footnotes, tables, brief } = overviewOf(conclusion);
  return {
    title: `study ${study.name}`,
    subject: study.name,
    verdict: hasFailed || rated.some(violationIn) ? "invalid" : verdict,
    label: vacuous ? "vacuous" : "",
    question: study.question,
    headline,
    exitCode,
    facts: [
      ...notes,
      ...(command ? [toApply(command)] : []),
      span("muted", origin.join(" · ")),
      ...caveats,
      ...footnotes,
    ],
    brief: { fields: brief.fields, namesGuarantees: false },
    sections: [
      ...tables.map(
        (table): Section => ({
          ...sectionOfTable(table),
          ...(!brief.tables.includes(table) && { from: "markdown", isProminent: true }),
        }),
      ),
      ...detailsOf(conclusion),
    ],
    // A caveat has said that the time ran out.
    scope: outOfTime
      ? { ...scope, notTried: scope.notTried.filter(({ remedy }) => remedy !== MORE_TIME) }
      : scope,
    tests: [
      ["campaign", [verdictTest("verdict", { verdict, exitCode, headline: answer })]],
      ["configurations", rated.map((each) => ({ ...testOf(each), seconds: secondsOf(each) }))],
    ],
  };
}

/** What a study is about to do. `budget` is in seconds. */
export function openingOf({ settings, networks, seeds, addsSeeds }: Study, budget: number): string {
  const { length } = Object.keys(settings);
  const what =
    length === 1
      ? `Measuring 1 configuration, with ${seeds} runs`
      : `Comparing ${length} configurations, with ${seeds} runs each`;
  const where = networks.length > 1 ? ` in each of ${networks.length} networks` : "";
  const time = budget % 60 === 0 ? counted(budget / 60, "minute") : counted(budget, "second");
  if (addsSeeds)
    return `Comparing ${counted(length, "configuration")}${where} until the answer is clear, for at most ${time} (--budget).`;
  return `${what}${where} (${length * networks.length * seeds} in all). The study stops early if it takes more than ${time} (--budget).`;
}

/** It tests the guarantees alone: a configuration that is slow, or beyond a limit, passes. */
function testOf(rated: Rated): TestCase {
  const { setting, network, reason, readings, stored } = rated;
  const name = `${setting} (${network})`;
  const text = stored && `report: ${stored.report}\n${repeatWord(rated)}: ${stored.repeat}`;
  if (violationIn(rated))
    return { name, element: "failure", results: [{ message: reason, ...(text && { text }) }] };
  if (rated.incomplete !== undefined)
    return { name, element: "error", results: [{ message: rated.incomplete }] };
  if (readings.some(({ validity }) => validity === "valid")) return { name };
  return {
    name,
    element: "error",
    results: [{ message: readings[0] ? `no run could be checked: ${readings[0].summary}` : reason }],
  };
}

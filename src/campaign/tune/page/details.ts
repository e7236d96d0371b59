/** What a study says behind a click, or with `--verbose`. */

import { metricOf } from "../../../metrics/table.ts";
import { type Section, span, type Text } from "../../output/summary.ts";
import { fullAnswerIn, inFull, vacuousAnswer } from "../answer/answer.ts";
import { UNRATED } from "../answer/out-of-time.ts";
import type { Conclusion } from "../conclusion.ts";
import { violationIn } from "../flaws.ts";
import { decisive } from "../order.ts";
import type { Rated } from "../rated.ts";
import { conditionsOf } from "../remarks.ts";
import { realPlaces } from "../simulator-limits.ts";
import type { Study } from "../study.ts";
import { boundsOf, isTimedOut } from "../words.ts";
import { networkWords, violationLines } from "./overview.ts";
import { operationsSection, shownMetrics } from "./tables.ts";

export function detailsOf(conclusion: Conclusion): Section[] {
  return [
    { title: "The answer in full", from: "markdown", notes: fullAnswer(conclusion) },
    { title: "How this was measured", from: "markdown", notes: method(conclusion) },
    operationsSection(conclusion),
  ];
}

function fullAnswer(conclusion: Conclusion): Text[] {
  const { study, rated, vacuous, beyondSimulator, outOfTime } = conclusion;
  if (outOfTime?.isUnrated) return inFull(UNRATED);
  if (vacuous !== undefined) return inFull(vacuousAnswer(study, vacuous.settings, rated));
  return [
    ...study.networks.flatMap((network) => {
      const [headline, ...rest] = fullAnswerIn(conclusion, network);
      return [span("strong", headline), ...rest];
    }),
    ...rated
      .filter(violationIn)
      .slice(1)
      .flatMap((each) => violationLines(each, study)),
    ...(beyondSimulator && beyondSimulator.command === undefined
      ? [
          `Real nodes can run the study with --place ${realPlaces(rated).join(" or --place ")}, if its system has a program and the study uses no setting that only the simulator has.`,
        ]
      : []),
  ];
}

function method({ study, rated, skipped, remarks = [] }: Conclusion): Text[] {
  const [seeds, ...others] = new Set(rated.map(({ readings }) => readings.length));
  const extent =
    others.length > 0
      ? "The configurations ran with the same seeds, and were dropped once their rating was clear."
      : `Each configuration ran with the same ${seeds} seeds.`;
  return [
    `${objective(study)}${extent}`,
    ...study.networks.map((name) => `Network ${name}: ${networkWords(study, rated, name)}.`),
    ...conditionsOf(rated, skipped),
    ...remarks,
    ...[...new Set([...study.metrics, ...shownMetrics(study, rated)])].map((name) => meaningOf(name, rated)),
    `A percentile is taken from all requests of all runs, a maximum from the worst run, and any other figure is the mean of the runs. Limits and comparisons are decided seed by seed, with a one-sided t-test at 99%. A configuration is worse if it is shown to lose by more than ${study.margin}%, and equivalent if it is shown to lose by less.`,
  ];
}

function meaningOf(metric: string, rated: readonly Rated[]): Text {
  const { unit, summary } = metricOf(metric);
  const timeout = rated.some((each) => isTimedOut(metric, each))
    ? ' "Over the timeout" means that so many requests failed or timed out that the true value is unknown.'
    : "";
  return [span("strong", metric), ` (${unit}): ${summary}.${timeout}`];
}

function objective(study: Study): string {
  const { goal, limits } = study;
  const bounds = boundsOf(limits).join(", ");
  if (decisive(study).length === 0)
    return "The study has no goal, so its first configuration is the baseline. ";
  if (goal === undefined) return `Limits: ${bounds}. `;
  const extreme = metricOf(goal).better === "less" ? "lowest" : "highest";
  return `Goal: the ${extreme} ${goal.replace(/^latency(?=\.|$)/, "median latency")}${bounds && ` with ${bounds}`}. `;
}

/** The questions that a study asks of src/decide. */

import type { Measurement } from "../../decide/measurement.ts";
import { type Answer, type Arm, answer, type Question } from "../../decide/question.ts";
import { metricOf } from "../../metrics/table.ts";
import type { Runs } from "./effect.ts";
import { figuresOf, withLeaderChanges } from "./figures.ts";
import { duringFaults } from "./incident.ts";
import type { Figured, Measured } from "./rated.ts";
import type { Study } from "./study.ts";
import { isBeyondLimit } from "./words.ts";

/** The runs of a configuration, or their parts during the faults. */
export interface Side extends Arm, Pick<Runs, "network" | "setting"> {}

export interface Asked extends Answer {
  readonly question: Question<Side>;
}

/** How many questions share the chance of a wrong answer in one network. It does not shrink as configurations drop out. */
export function questionCount({ settings, limits, goal, metrics }: Study): number {
  const ofEach = Object.keys(limits).length + (goal === undefined ? 0 : 1);
  return Object.keys(settings).length * (ofEach || metrics.length);
}

function sideOf({ network, setting, readings }: Runs, runs: readonly Measurement[] = readings): Side {
  return { network, setting, runs };
}

function asked(question: Question<Side>, among: number): Asked {
  return { ...answer(question, among), question };
}

/** Is `own` at most the study's margin worse than `other`? */
export function askAgainst(
  study: Study,
  metric: string,
  own: Runs,
  other: Runs,
  among = questionCount(study),
): Asked {
  const intervals = [own, other].flatMap(({ plan }) => plan.probeInterval ?? []);
  const probeInterval = intervals.length > 0 ? Math.max(...intervals) : undefined;
  const [arm, against] = [sideOf(own), sideOf(other)];
  return asked({ metric, arm, against, margin: study.margin, probeInterval, comparesMaxima: true }, among);
}

/** The metrics in which `own` is shown to be better or worse than `other`. Together they count as one question. */
export function differencesIn(
  study: Study,
  metrics: readonly string[],
  own: Runs,
  other: Runs,
): Record<string, "better" | "worse"> {
  const loses = (metric: string, a: Runs, b: Runs): boolean =>
    askAgainst(study, metric, a, b, metrics.length * questionCount(study)).decision === "broken";
  return Object.fromEntries(
    metrics.flatMap((metric): [string, "better" | "worse"][] =>
      loses(metric, own, other) ? [[metric, "worse"]] : loses(metric, other, own) ? [[metric, "better"]] : [],
    ),
  );
}

/**
 * Asks about each limit, for the whole load and for the time of the scheduled faults. The worse of the two answers counts,
 * and its figure is shown.
 */
export function withLimitsAsked(study: Study, own: Measured): Figured {
  let known = figuresOf(withLeaderChanges(study.metrics), own.readings);
  const ofFaults: string[] = [];
  const limits = Object.entries(study.limits).map(([metric, against]) => {
    const about = (runs: readonly Measurement[]) => {
      const [given, shown] = [
        asked({ metric, arm: sideOf(own, runs), against }, questionCount(study)),
        figuresOf([metric], runs),
      ];
      const severity = { held: 0, open: isBeyondLimit(study, metric, shown) ? 2 : 1, broken: 3 }[
        given.decision
      ];
      return { given, shown, severity };
    };
    const whole = about(own.readings);
    if (!metricOf(metric).isDiluted) return whole.given;
    const part = about(own.readings.map((reading) => duringFaults(study, metric, reading)));
    if (part.given.doubt === "no data" || part.severity <= whole.severity) return whole.given;
    known = {
      figures: { ...known.figures, ...part.shown.figures },
      lowerBounds: [...known.lowerBounds.filter((each) => each !== metric), ...part.shown.lowerBounds],
    };
    ofFaults.push(metric);
    return part.given;
  });
  return { ...own, ...known, ...(ofFaults.length > 0 && { duringFaults: ofFaults }), limits };
}

/** Turns measurements into a recommendation: what to set, what to avoid, and how certain that is. */
import type { Validity } from "../../../core/checker.ts";
import type { PlanInput } from "../../../core/plan.ts";
import type { Interval } from "../../../core/statistics.ts";
import { type Metric, metrics, type Sample } from "./metrics.ts";
import {
  holm,
  interval,
  isSignificant,
  pairedTest,
  pairsNeeded,
  paretoFront,
  rateOfNothing,
} from "./paired.ts";
import type { Candidate, Study } from "./study.ts";

/** One run of a candidate. */
export interface Reading {
  readonly seed: number;
  readonly samples: { readonly [metric: string]: Sample };
  readonly validity: Validity;
  /** The verdict in one sentence. */
  readonly summary: string;
}

/**
 * `best` is within the limits and has the best goal. `as good` does not differ significantly from it, `worse` does. `bad`
 * exceeds a limit or had an invalid run, `doubtful` may exceed a limit or had no valid run. `measured` is for a study without a goal.
 */
export type Standing = "best" | "as good" | "worse" | "doubtful" | "bad" | "measured";

export interface Rated {
  readonly network: string;
  readonly setting: string;
  readonly plan: PlanInput;
  /** By metric; without those that have no data. */
  readonly figures: { readonly [metric: string]: Interval };
  readonly standing: Standing;
  /** The reason for its standing. */
  readonly reason: string;
  /** No other setting in this network is better by the goal or a limit without being worse by another. */
  readonly pareto: boolean;
  readonly readings: readonly Reading[];
}

/** The result of {@link tune}. */
export interface Conclusion {
  readonly study: Study;
  /** The answer to the study's question, in a sentence or two. */
  readonly answer: string;
  readonly rated: readonly Rated[];
}

type Measurement = Candidate & { readonly readings: readonly Reading[] };
type Figured = Measurement & Pick<Rated, "figures">;
type Rating = Pick<Rated, "standing" | "reason">;

/** Concludes from candidates that were run with the same seeds, of which there are at least two. */
export function conclude(study: Study, measured: readonly Measurement[]): Conclusion {
  const rated = study.networks.flatMap((network) =>
    rate(
      study,
      measured
        .filter((each) => each.network === network)
        .map((each) => ({ ...each, figures: figures(study, each.readings) })),
    ),
  );
  return {
    study,
    rated,
    answer: answers(study, rated).join(" "),
  };
}

export function metricOf(name: string): Metric {
  return metrics.find((metric) => metric.name === name) as Metric;
}

function figures(study: Study, readings: readonly Reading[]): Rated["figures"] {
  const found: { [metric: string]: Interval } = {};
  for (const metric of study.metrics) {
    const samples = readings.flatMap(({ samples }) => samples[metric] ?? []);
    if (samples.length === 0) continue;
    const { value, low, high } = interval(samples.map((sample) => sample.value));
    // No metric is ever negative.
    const estimate = { value, low: Math.max(0, low), high };
    const exposure = samples.reduce((sum, sample) => sum + (sample.exposure ?? 0), 0);
    const nothing = exposure > 0 && value === 0;
    found[metric] = nothing ? { ...estimate, high: rateOfNothing(exposure) } : estimate;
  }
  return found;
}

function rate(study: Study, all: readonly Figured[]): Rated[] {
  const { goal } = study;
  const axes = decisive(study);
  const front = paretoFront(all.map((each) => axes.map((metric) => cost(metric, each))));
  const standings = goal === undefined ? undefined : standingsBy(goal, study, all);
  return all.map((each, i) => {
    const { network, setting, plan, readings, figures: known } = each;
    const { standing, reason } = standings?.[i] ??
      flaw(study, each) ?? { standing: "measured" as const, reason: "" };
    const pareto = axes.length > 0 && front[i] === true && standing !== "bad";
    return { network, setting, plan, figures: known, standing, reason, pareto, readings };
  });
}

/** The mean as something that should be small; Infinity without data. */
function cost(metric: string, { figures: known }: Pick<Rated, "figures">): number {
  const mean = known[metric]?.value;
  if (mean === undefined) return Number.POSITIVE_INFINITY;
  return metricOf(metric).better === "less" ? mean : -mean;
}

function standingsBy(goal: string, study: Study, all: readonly Figured[]): Rating[] {
  const flaws = all.map((each) => flaw(study, each));
  const sound = all.filter((_, i) => flaws[i] === undefined);
  const best = sound.reduce<Figured | undefined>(
    (least, each) => (least === undefined || cost(goal, each) < cost(goal, least) ? each : least),
    undefined,
  );
  const others = sound.filter((each) => each !== best);
  const gaps = others.map((each) => differences(goal, each, best as Figured));
  const ps = holm(gaps.map(pairedTest));
  return all.map((each, i): Rating => {
    const flawed = flaws[i];
    if (flawed !== undefined) return flawed;
    if (each === best) return { standing: "best", reason: `${named(goal, each)}, within all limits` };
    const index = others.indexOf(each);
    const gap = gaps[index] as readonly number[];
    if (isSignificant(ps[index] as number))
      return {
        standing: "worse",
        reason: `${named(goal, each)}, against ${measure(goal, best as Figured)} at best`,
      };
    const needed = pairsNeeded(gap, others.length);
    const more = Number.isFinite(needed) && needed < 10_000 ? `; about ${needed} seeds would decide` : "";
    return { standing: "as good", reason: `no significant difference from the best${more}` };
  });
}

/** How much worse `one` is than `other`, seed by seed. */
function differences(metric: string, one: Measurement, other: Measurement): readonly number[] {
  const sign = metricOf(metric).better === "less" ? 1 : -1;
  const values = new Map(other.readings.map(({ seed, samples }) => [seed, samples[metric]?.value]));
  return one.readings.flatMap(({ seed, samples }) => {
    const [a, b] = [samples[metric]?.value, values.get(seed)];
    return a === undefined || b === undefined ? [] : [sign * (a - b)];
  });
}

/** Why a candidate is ruled out, whatever the others do. */
function flaw({ limits, goal }: Study, candidate: Figured): Rating | undefined {
  const broken = candidate.readings.find(({ validity }) => validity === "invalid");
  if (broken !== undefined)
    return { standing: "bad", reason: `invalid with seed ${broken.seed}: ${broken.summary}` };
  if (goal !== undefined && candidate.figures[goal] === undefined)
    return { standing: "bad", reason: `no data for ${goal}` };
  let doubt: Rating | undefined = candidate.readings.some(({ validity }) => validity === "valid")
    ? undefined
    : { standing: "doubtful", reason: `no run could be checked: ${candidate.readings[0]?.summary}` };
  for (const [metric, limit] of Object.entries(limits)) {
    const figure = candidate.figures[metric];
    if (figure === undefined) return { standing: "doubtful", reason: `no data for ${metric}` };
    const { better } = metricOf(metric);
    const [least, most] = better === "less" ? [figure.low, figure.value] : [-figure.high, -figure.value];
    const bound = better === "less" ? limit : -limit;
    const against = `${named(metric, candidate)}, ${better === "less" ? "above" : "below"} the limit of ${limit}`;
    if (least > bound) return { standing: "bad", reason: against };
    if (most > bound) doubt ??= { standing: "doubtful", reason: `${against}, but not significantly` };
  }
  return doubt;
}

/** "outage 1.3 s". */
export function named(metric: string, rated: Pick<Rated, "figures">): string {
  return `${metric} ${measure(metric, rated)}`;
}

/** Rounds to three digits, which is as precise as such measurements are. */
export function figure(value: number): string {
  if (!Number.isFinite(value)) return "?";
  const size = Math.abs(value);
  return size >= 100 || size === 0
    ? String(Math.round(value))
    : String(Number(value.toPrecision(size < 1 ? 2 : 3)));
}

/** The goal and the limited metrics. */
export function decisive({ goal, limits }: Study): readonly string[] {
  return [...new Set([...(goal === undefined ? [] : [goal]), ...Object.keys(limits)])];
}

/** How many configurations an answer names as no worse than the best. */
const RIVALS = 2;

/** A sentence or two for each network. */
export function answers(study: Study, rated: readonly Rated[]): readonly string[] {
  return study.networks.map((network) => `For ${network}: ${answerFor(study, rated, network).join("")}`);
}

/** The answer for one network: what to choose, and the rest of the text. */
export function answerFor(
  study: Study,
  rated: readonly Rated[],
  network: string,
): readonly [choice: string, detail: string] {
  const all = rated.filter((each) => each.network === network);
  if (study.goal === undefined) return ["", `${range(study, all)}.`];
  const best = all.find(({ standing }) => standing === "best");
  if (best === undefined) return ["no configuration", " is within the limits."];
  const equals = all.filter(({ standing }) => standing === "as good").map(({ setting }) => setting);
  const more = equals.length > RIVALS ? [`${equals.length - RIVALS} more`] : [];
  const rivals = equals.length === 0 ? "" : ` As good: ${[...equals.slice(0, RIVALS), ...more].join("; ")}.`;
  const figures = decisive(study).map((metric) => named(metric, best));
  return [best.setting, ` (${figures.join(", ")}).${rivals}`];
}

/** The goal, or else the first metric that has data. */
export function leading({ goal, metrics: asked }: Study, rated: readonly Rated[]): string | undefined {
  return goal ?? asked.find((metric) => rated.some(({ figures }) => figures[metric] !== undefined));
}

/** From the best configuration to the worst by one metric; those without data come last. */
export function ranked(metric: string, rated: readonly Rated[]): readonly Rated[] {
  return rated.toSorted((a, b) => cost(metric, a) - cost(metric, b) || 0);
}

function range(study: Study, all: readonly Rated[]): string {
  const metric = leading(study, all);
  if (metric === undefined) return `no data for ${study.metrics.join(", ")}`;
  const known = ranked(metric, all).filter(({ figures }) => figures[metric] !== undefined);
  const [best, worst] = [known[0], known.at(-1)].map(
    (each) => `${measure(metric, each as Rated)} (${each?.setting})`,
  );
  return known.length === 1 ? `${metric} ${best}` : `${metric} from ${best} to ${worst}`;
}

/** "1.3 s". */
export function measure(metric: string, { figures: known }: Pick<Rated, "figures">): string {
  const { unit } = metricOf(metric);
  return `${figure(known[metric]?.value ?? Number.NaN)}${unit.startsWith("/") ? unit : ` ${unit}`}`;
}

/** 2 if the study has a goal, and no configuration is within its limits. */
export function tuneExitCode({ study, rated }: Conclusion): number {
  return study.goal !== undefined && !rated.some(({ standing }) => standing === "best") ? 2 : 0;
}

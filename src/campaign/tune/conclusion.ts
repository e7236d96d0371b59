/** Turns measurements into a recommendation: what to set, what to avoid, and how certain that is. */

import type { PlanInput } from "../../../core/plan.ts";
import { mergeScopes, type Scope } from "../../../core/scope.ts";
import type { Interval } from "../../../core/statistics.ts";
import { counted } from "../../../reports/html/format.ts";
import type { StoredFinding } from "../../findings/sightings.ts";
import { amount, cutShort, omitted, scopeOfTrial, undecided, unmet } from "../scope.ts";
import type { TrialResult } from "../trial.ts";
import { type Metric, metrics, possible, type Sample } from "./metrics.ts";
import { type Overrides, overridesNote } from "./overrides.ts";
import { interval, paretoFront, rateOfNothing } from "./paired.ts";
import { type Comparison, compare, pairsOf } from "./ratio.ts";
import { type Candidate, isRepeatable, type Study } from "./study.ts";

/** One run of a candidate. The conclusion has only the scope of all runs together. */
export interface Reading extends Pick<TrialResult, "validity" | "summary" | "scope" | "assertions"> {
  readonly seed: number;
  /** If it is the first invalid run of its candidate: the line that names its violation, and where it is stored. */
  readonly headline?: string;
  readonly stored?: StoredFinding;
  /** The report of a run that no command repeats, such as a real one. */
  readonly report?: string;
  readonly samples: { readonly [metric: string]: Sample };
}

/**
 * `best` has the best mean of the goal among those within the limits. Compared with it, `as good` is equivalent within the
 * study's margin, `worse` is significantly worse, and `undecided` is not shown to be either. `bad` exceeds a limit or had
 * an invalid run, `doubtful` may exceed a limit or had no valid run. `measured` is for a study without a goal.
 */
export type Standing = "best" | "as good" | "undecided" | "worse" | "doubtful" | "bad" | "measured";

export interface Rated {
  readonly network: string;
  readonly setting: string;
  readonly plan: PlanInput;
  /** By metric; without those that have no data. */
  readonly figures: { readonly [metric: string]: Interval };
  readonly standing: Standing;
  /** The reason for its standing. */
  readonly reason: string;
  /** Its goal, compared with that of the `best` in its network. */
  readonly comparison?: Comparison;
  /** Its first run that broke a guarantee: the directory, the report, and the command that repeats it. */
  readonly stored?: StoredFinding;
  /** No other setting in this network is better by the goal or a limit without being worse by another. */
  readonly pareto: boolean;
  readonly readings: readonly Reading[];
}

/** The result of {@link tune}. */
export interface Conclusion {
  readonly study: Study;
  /** What `--set` and `--place` changed in every configuration, by path. */
  readonly overrides?: Study["base"];
  /** The answer to the study's question, and what is undecided. */
  readonly answer: string;
  readonly rated: readonly Rated[];
  readonly scope: Scope;
  /** The paths of index.html and summary.md in the store. */
  readonly page?: string;
  readonly markdown?: string;
}

type Measurement = Pick<Candidate, "network" | "setting" | "plan"> & {
  readonly readings: readonly Reading[];
};
type Figured = Measurement & Pick<Rated, "figures">;
type Rating = Pick<Rated, "standing" | "reason" | "comparison">;

/** Concludes from candidates that were run with the same seeds, of which there are at least two. */
export function conclude(
  study: Study,
  measured: readonly Measurement[],
  isInterrupted = false,
  overrides?: Overrides,
): Conclusion {
  const rated = study.networks.flatMap((network) =>
    rate(
      study,
      measured
        .filter((each) => each.network === network)
        .map((each) => ({ ...each, figures: figures(study, each.readings) })),
    ),
  );
  const answers = study.networks.flatMap((network) => {
    const { verdict, notes } = answerFor(study, rated, network);
    const broken = rated.filter((each) => each.network === network && violationIn(each));
    const names = few(
      broken.map(({ setting }) => setting),
      "",
    ).join("; ");
    return [
      `In the network ${network}: ${verdict}`,
      ...notes,
      ...(names === "" ? [] : [`Broke a guarantee: ${names}.`]),
    ];
  });
  return {
    study,
    ...(overrides && { overrides }),
    rated,
    answer: [...warningOf(rated), ...overridesNote(overrides), ...answers].join(" "),
    scope: scopeOfStudy(study, measured, isInterrupted),
  };
}

function scopeOfStudy(study: Study, measured: readonly Measurement[], isInterrupted: boolean): Scope {
  const all = measured.flatMap(({ readings }) => readings);
  const unmeasured = study.metrics.filter((metric) =>
    all.every(({ samples }) => samples[metric] === undefined),
  );
  return mergeScopes([
    {
      notCompared: [
        ...omitted(
          amount(all.filter(({ samples }) => samples.outage?.isRough).length, "run").map(
            (runs) => `the end of an outage in ${runs}`,
          ),
          "no client saw it, so the figure is rough",
          "raise concurrency, rate or duration",
        ),
        ...omitted(unmeasured, "no run measured it"),
        ...undecided("run", all.filter(({ validity }) => validity === "unknown").length),
      ],
      notTried: cutShort(
        amount(study.seeds - (measured[0]?.readings.length ?? 0), "seed"),
        isInterrupted ? "interruption" : "budget",
      ),
    },
    ...all.map(scopeOfTrial),
    { notTried: unmet(all) },
  ]);
}

export function metricOf(name: string): Metric {
  return metrics.find((metric) => metric.name === name) as Metric;
}

function figures(study: Study, readings: readonly Reading[]): Rated["figures"] {
  const found: { [metric: string]: Interval } = {};
  for (const metric of study.metrics) {
    const samples = readings.flatMap(({ samples }) => samples[metric] ?? []);
    if (samples.length === 0) continue;
    const estimate = possible(metric, interval(samples.map((sample) => sample.value)));
    const exposure = samples.reduce((sum, sample) => sum + (sample.exposure ?? 0), 0);
    const nothing = exposure > 0 && estimate.value === 0;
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
    const rating = standings?.[i] ?? flaw(study, each) ?? { standing: "measured" as const, reason: "" };
    const pareto = axes.length > 0 && front[i] === true && rating.standing !== "bad";
    const stored = violationIn(each)?.stored;
    return {
      network,
      setting,
      plan,
      figures: known,
      ...rating,
      ...(stored && { stored }),
      pareto,
      // Which later runs were stored too depends on the number of jobs and shards.
      readings: readings.map(({ seed, samples, validity, summary, stored }) => ({
        ...(stored && !isRepeatable(plan) && { report: stored.report }),
        seed,
        samples,
        validity,
        summary,
      })),
    };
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
  const criteria = { better: metricOf(goal).better, margin: study.margin, configurations: all.length };
  return all.map((each, i): Rating => {
    const flawed = flaws[i];
    if (best === undefined || each.figures[goal] === undefined) return flawed as Rating;
    if (each === best) return { standing: "best", reason: named(goal, each) };
    const comparison = compare(pairsOf(goal, each, best), criteria);
    const reason = compared(study, comparison);
    return { standing: STANDINGS[comparison.verdict], reason, ...flawed, comparison };
  });
}

/** A configuration can beat the best mean only on the seeds that have data for both, which settles nothing. */
const STANDINGS = {
  better: "undecided",
  worse: "worse",
  equivalent: "as good",
  undecided: "undecided",
} as const;

/** "2.1× the outage (97.5% interval 0.9 to 3.4); about 20 seeds would decide". */
export function compared(
  { goal }: Pick<Study, "goal">,
  { ratio, confidence, seedsNeeded }: Omit<Comparison, "verdict">,
): string {
  if (Number.isNaN(ratio.value))
    return `no seed measured ${goal} above 0, so there is no ratio; use longer runs`;
  const [value, low, high] = [ratio.value, ratio.low, ratio.high].map(factor);
  const more = seedsNeeded === undefined ? "" : `; about ${seedsNeeded} seeds would decide`;
  return `${value}× the ${goal} (${Math.floor(1_000 * confidence) / 10}% interval ${low} to ${high})${more}`;
}

export function factor(ratio: number): string {
  return ratio === Infinity ? "∞" : figure(ratio);
}

/** Its first run that broke a guarantee. */
export function violationIn({ readings }: Pick<Rated, "readings">): Reading | undefined {
  return readings.find(({ validity }) => validity === "invalid");
}

/** The sentence that comes before any figure, if a configuration broke a guarantee in some network. */
export function warningOf(rated: readonly Rated[]): string[] {
  const count = (some: readonly Rated[]): number => new Set(some.map(({ setting }) => setting)).size;
  const invalid = count(rated.filter(violationIn));
  return invalid === 0 ? [] : [`${invalid} of ${counted(count(rated), "configuration")} broke a guarantee.`];
}

/** Why a candidate is ruled out, whatever the others do. */
function flaw({ limits, goal }: Study, candidate: Figured): Rating | undefined {
  const broken = violationIn(candidate);
  if (broken !== undefined)
    return {
      standing: "bad",
      reason: `invalid with seed ${broken.seed}: ${broken.headline ?? broken.summary}`,
    };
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

/** Whether more seeds could show that it should be chosen instead of the best. */
export function isOpen({ standing, comparison }: Rated): boolean {
  const mayWin = comparison?.verdict === "better" || comparison?.verdict === "undecided";
  return mayWin && standing !== "bad";
}

/** The standing as users read it. The best mean only leads while a comparison is open. */
export function label({ standing, network }: Rated, all: readonly Rated[]): string {
  if (standing === "best" && all.some((each) => each.network === network && isOpen(each))) return "leads";
  return standing === "as good" ? "equivalent" : standing;
}

/** How many configurations of a kind an answer names. */
const RIVALS = 3;

export interface Answer {
  /** The configuration to choose, unless that is undecided or there is none. */
  readonly choice?: Rated;
  /** A sentence that says which. */
  readonly verdict: string;
  /** Sentences that say by how much and how surely, and what is left open. */
  readonly notes: readonly string[];
}

export function answerFor(study: Study, rated: readonly Rated[], network: string): Answer {
  const { goal, margin } = study;
  const all = rated.filter((each) => each.network === network);
  if (goal === undefined) return { verdict: `${range(study, all)}.`, notes: [] };
  const having = (wanted: Standing): readonly Rated[] =>
    ranked(goal, all).filter(({ standing }) => standing === wanted);
  const [best] = having("best");
  if (best === undefined) {
    const reasons = all
      .filter((each) => !violationIn(each))
      .map(({ setting, reason }) => `${setting}: ${reason}.`);
    return { verdict: "no configuration can be recommended.", notes: few(reasons, ".") };
  }
  const against = ({ setting, comparison }: Rated): string =>
    `${setting} has ${compared(study, comparison as Comparison)}`;
  const open = ranked(goal, all.filter(isOpen)).map(
    (each) =>
      `${against(each)}${each.standing === "doubtful" ? `. It is also doubtful: ${each.reason}` : ""}.`,
  );
  const equals = having("as good").map((each) => `${against(each)}, which is equivalent within ${margin}%.`);
  const [next, ...others] = having("worse");
  const rest =
    others.length === 0
      ? ""
      : ` So ${others.length === 1 ? "is" : "are"} ${counted(others.length, "other")}.`;
  const elsewhere = rated.find((each) => each.setting === best.setting && violationIn(each));
  const notes = [
    ...(elsewhere
      ? [`${best.setting} broke a guarantee in ${elsewhere.network}, and may do so here too.`]
      : []),
    ...unprovenLimits(study, best),
    ...few(open, " are undecided."),
    ...few(equals, " are equivalent."),
    ...(next === undefined ? [] : [`${against(next)}, which is significantly worse.${rest}`]),
  ];
  const figures = decisive(study)
    .map((metric) => named(metric, best))
    .join(", ");
  if (open.length > 0) return { verdict: `undecided, but ${best.setting} leads (${figures}).`, notes };
  const tie = `as good as ${counted(equals.length, "other")}`;
  const rank = equals.length > 0 ? tie : next === undefined ? "the only choice" : "best";
  return { choice: best, verdict: `${best.setting} is ${rank} (${figures}).`, notes };
}

function few(items: readonly string[], ending: string): readonly string[] {
  return items.length > RIVALS + 1
    ? [...items.slice(0, RIVALS), `${items.length - RIVALS} more${ending}`]
    : items;
}

/** The limits that the mean keeps, but not its whole interval. */
function unprovenLimits({ limits }: Study, best: Rated): readonly string[] {
  return Object.entries(limits).flatMap(([metric, limit]) => {
    const { low, high } = best.figures[metric] as Interval;
    if (metricOf(metric).better === "less" ? high <= limit : low >= limit) return [];
    return `${best.setting} may still break the limit of ${limit} for ${metric} (95% interval ${figure(low)} to ${figure(high)}).`;
  });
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
  return known.length === 1 ? `${metric} is ${best}` : `${metric} ranges from ${best} to ${worst}`;
}

/** "1.3 s". */
export function measure(metric: string, { figures: known }: Pick<Rated, "figures">): string {
  return inUnit(metric, known[metric]?.value);
}

export function inUnit(metric: string, value = Number.NaN): string {
  const { unit } = metricOf(metric);
  return `${figure(value)}${unit.startsWith("/") ? unit : ` ${unit}`}`;
}

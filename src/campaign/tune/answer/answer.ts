/** The answer to a study's question, as sentences. */
import type { Interval } from "../../../../core/statistics.ts";
import { counted, listed } from "../../../../reports/html/format.ts";
import type { Comparison } from "../../../metrics/statistics/ratio.ts";
import { nounOf } from "../../../metrics/words.ts";
import { isDeterministic } from "../../../registry.ts";
import { axesOf, nameOf, namesOf, shortPath } from "../labels.ts";
import {
  asksForLimits,
  hasLost,
  isClose,
  isOpen,
  isTwin,
  isUnchecked,
  leading,
  type Rated,
  ranked,
  type Standing,
  unprovenLimits,
  violationIn,
} from "../rating.ts";
import { FREE_BYTES, freeSizes } from "../sizes.ts";
import type { Study } from "../study.ts";
import { compared, few, figure, limitText, measure, moreSeeds } from "../words.ts";
import { effectsOn } from "./axes.ts";
import { answerByLimits, limitsVerdict, needsOf } from "./limits.ts";
import { answerByBaseline, contrast, type ShortAnswer } from "./short.ts";

interface Answer {
  readonly short: ShortAnswer;
  /** A sentence that says which configuration to choose. */
  readonly verdict: string;
  /** Sentences that say by how much and how surely, and what is left open. */
  readonly notes: readonly string[];
}

export function answerFor(study: Study, rated: readonly Rated[], network: string): Answer {
  const { goal } = study;
  const all = rated.filter((each) => each.network === network);
  if (goal === undefined) return answerWithoutGoal(study, all);
  const answer = answerByGoal(goal, study, all, rated);
  const notes = [...answer.notes, ...(axesOf(study).length > 1 ? effectsOn(goal, study, all) : [])];
  if (!asksForLimits(study) || !all.some(({ keepsLimits }) => keepsLimits)) return { ...answer, notes };
  // The best configuration is often just the most generous, and the question is which is enough.
  return {
    short: answerByLimits(study, all),
    verdict: limitsVerdict(study, all),
    notes: [...needsOf(study, all), `By the goal, ${answer.verdict}`, ...notes],
  };
}

function answerWithoutGoal(study: Study, all: readonly Rated[]): Answer {
  const sizes = freeSizes(all);
  const short = (asksForLimits(study) ? answerByLimits : answerByBaseline)(study, all);
  const answer = (verdict: string, notes: readonly string[]): Answer =>
    sizes.length === 0
      ? { short, verdict, notes }
      : {
          short: { headline: `The simulator cannot tell what a larger ${sizes.join(" or ")} costs` },
          verdict: `the runs cannot tell what a larger ${sizes.join(" or ")} costs: ${FREE_BYTES}.`,
          notes: [`Without that cost, ${verdict}`, ...notes],
        };
  if (!asksForLimits(study))
    return answer(
      `${range(study, all)}.`,
      study.metrics.flatMap((metric) => effectsOn(metric, study, all)),
    );
  const doubts = all
    .filter((each) => each.keepsLimits === undefined && !each.obstacle && !violationIn(each))
    .map(({ setting, reason }) => `${setting}: ${reason}.`);
  return answer(limitsVerdict(study, all), [...needsOf(study, all), ...few(doubts, " are undecided.")]);
}

/** `all` are the configurations in one network, and `rated` those in every network. */
function answerByGoal(goal: string, study: Study, all: readonly Rated[], rated: readonly Rated[]): Answer {
  const { margin } = study;
  const having = (wanted: Standing): readonly Rated[] =>
    ranked(goal, all).filter(({ standing }) => standing === wanted);
  const [best] = having("best");
  if (best === undefined) {
    const reasons = all
      .filter((each) => !violationIn(each))
      .map(({ setting, reason }) => `${setting}: ${reason}.`);
    const short = { headline: "No configuration can be recommended" };
    return { short, verdict: "no configuration can be recommended.", notes: few(reasons, ".") };
  }
  const against = (each: Rated): string =>
    `${each.setting} has ${compared(study, each.comparison as Comparison, each, best)}`;
  const apart = ({ setting, obstacle }: Rated): string =>
    `the runs cannot decide between ${best.setting} and ${setting}: ${obstacle}.`;
  const open = ranked(goal, all.filter(isOpen));
  const [equals, [next, ...others]] = [having("as good"), having("worse")];
  const doubts = open.map(
    (each, i) =>
      `${against(each)}${each.standing === "doubtful" ? `. It is also doubtful: ${each.reason}` : ""}.${i > 0 && each.obstacle ? ` More seeds would not help, since ${each.obstacle}.` : ""}`,
  );
  const rest =
    others.length === 0
      ? ""
      : ` ${counted(others.length, "other configuration")} ${others.length === 1 ? "is" : "are"} worse too.`;
  const elsewhere = rated.find((each) => each.setting === best.setting && violationIn(each));
  const caveats = [
    ...(elsewhere
      ? [`${best.setting} broke a guarantee in ${elsewhere.network}, and may do so here too.`]
      : []),
    ...doubtsAboutLimits(study, best),
    ...longTail(study, best, all),
  ];
  const notes = [
    ...caveats,
    ...few(
      having("bad")
        .filter((each) => !violationIn(each))
        .map(({ setting, reason }) => `${setting} is ruled out: ${reason}.`),
      " are ruled out.",
    ),
    ...few(doubts, " are undecided."),
    ...few(
      equals
        .filter(({ figures }) => figures[goal]?.value !== 0)
        .map((each) => `${against(each)}, which is equivalent within ${margin}%.`),
      " are equivalent.",
    ),
    ...(equals.length > 0 && !best.plan.faults?.length
      ? ["The runs had no faults, so they do not show how the configurations differ when something fails."]
      : []),
    ...(!isDeterministic(best.plan) && open.some(({ obstacle }) => obstacle === undefined)
      ? [
          "Runs on real nodes always differ a little, even if a setting has no effect. Only the simulator (--place simulated) can detect that the system never used a setting.",
        ]
      : []),
    ...(next === undefined ? [] : [`${against(next)}, which is significantly worse.${rest}`]),
    ...few(
      [...open, ...equals, ...having("worse")].flatMap((each) => otherMetrics(each, best)),
      " differ in other metrics.",
    ),
  ];
  const rival = open[0] ?? next;
  const noun = nounOf(goal);
  const figures = `its ${noun} is ${measure(goal, best)}${rival ? `, against ${measure(goal, rival)} for ${rival.setting}` : ""}.`;
  const use = (chosen: readonly Rated[], why = contrast(study, goal, best, next)): ShortAnswer => ({
    headline: `Use ${namesOf(study, chosen, "or")}: ${why}`,
    chosen,
    notes: having("worse")
      .flatMap((each) => otherMetrics(each, best))
      .slice(0, 1),
    caveats,
  });
  const [first] = open;
  if (first && all.some(hasLost) && open.every((each) => (next && isClose(study, each)) || isTwin(each))) {
    const chosen = [best, ...equals, ...open];
    const names = few(
      chosen.map(({ setting }) => setting),
      "",
    ).join(" or ");
    const verdict = `choose ${names}, which ${open.every(isTwin) ? "behaved alike" : "are too close to tell apart"}: the best ${noun} is ${measure(goal, best)}${next ? `, against ${measure(goal, next)} for ${next.setting}` : ""}.`;
    return { short: use(chosen), verdict, notes };
  }
  if (first !== undefined) {
    const { setting, standing, reason, obstacle, comparison } = first;
    const doubt = `${setting} may have a better ${noun} than ${best.setting}, but is doubtful (${reason}).`;
    const [verdict, why] =
      standing === "doubtful"
        ? [`the result is undecided: ${doubt}`, doubt]
        : obstacle
          ? [apart(first), `More seeds would not help, since ${obstacle}.`]
          : [
              undecided(goal, best, first),
              `The runs show neither a difference nor equivalence${moreSeeds(study, comparison?.seedsNeeded)}.`,
            ];
    const headline = `Undecided: the ${noun} is ${measure(goal, best)} with ${nameOf(study, best)}, and ${measure(goal, first)} with ${nameOf(study, first, best)}`;
    return { short: { headline, caveats: [why, ...caveats] }, verdict, notes };
  }
  const winner = tieBreak(best, equals);
  if (winner !== undefined) {
    const [choice, other, metric] = winner;
    const verdict = `choose ${choice.setting}: its ${noun} (${measure(goal, choice)}) is as good as that of ${other.setting}, and its ${nounOf(metric)} is ${measure(metric, choice)}, against ${measure(metric, other)}.`;
    return { short: use([choice], contrast(study, metric, choice, other)), verdict, notes };
  }
  const tied = equals.length > 1 ? ` and ${counted(equals.length - 1, "other")}` : "";
  const rank = next === undefined ? "the only choice" : "best";
  const verdict = equals[0]
    ? `${best.setting} is as good as ${equals[0].setting}${tied}: its ${noun} is ${measure(goal, best)}, against ${measure(goal, equals[0])}.`
    : `${best.setting} is ${rank}: ${figures}`;
  const chosen = [
    best,
    ...equals.filter(
      (each) =>
        metricsWhere("worse", each).length === 0 &&
        unprovenLimits(study, each).length <= unprovenLimits(study, best).length,
    ),
  ];
  const isArbitrary = all.length > 1 && chosen.length === all.length;
  const headline = `The configurations are equivalent: the ${noun} differs by less than ${margin}%`;
  return { short: { ...use(chosen), ...(isArbitrary && { headline }) }, verdict, notes };
}

function undecided(goal: string, best: Rated, rival: Rated): string {
  const [own, other] = [best, rival].map((each) => measure(goal, each));
  const start = `the result is undecided: the ${nounOf(goal)} is ${own} with`;
  return own === other
    ? `${start} both ${best.setting} and ${rival.setting}, but the runs are too few to call them equivalent.`
    : `${start} ${best.setting} and ${other} with ${rival.setting}, but the runs show neither a clear difference nor equivalence.`;
}

function metricsWhere(verdict: "better" | "worse", { differences = {} }: Rated): string[] {
  return Object.keys(differences).filter((metric) => differences[metric] === verdict);
}

/** Among configurations that are equivalent by the goal, the one that wins in another metric and loses in none. */
function tieBreak(
  best: Rated,
  equals: readonly Rated[],
): readonly [winner: Rated, loser: Rated, metric: string] | undefined {
  const [first] = equals;
  if (first === undefined) return undefined;
  const [[gain], [loss]] = [metricsWhere("better", first), metricsWhere("worse", first)];
  if (equals.length === 1 && gain && !loss) return [first, best, gain];
  const loses = (each: Rated): boolean =>
    metricsWhere("worse", each).length > 0 && metricsWhere("better", each).length === 0;
  return loss && equals.every(loses) ? [best, first, loss] : undefined;
}

/** What the choice of the best costs, and what else speaks against a configuration that the goal has not ruled out. */
function otherMetrics(own: Rated, best: Rated): string[] {
  // A configuration often loses just because it fails to replace its leader.
  const isTelling = (metric: string): boolean => own.standing !== "worse" || metric !== "leader-changes";
  return (["better", "worse"] as const).flatMap((verdict) => {
    const parts = metricsWhere(verdict, own)
      .filter(isTelling)
      .map((metric) => `${metric} (${measure(metric, own)} against ${measure(metric, best)})`);
    return parts.length === 0 || verdict === own.standing
      ? []
      : `${own.setting} is ${verdict} than ${best.setting} in ${listed(parts)}.`;
  });
}

/** The answer of a study in which these settings had no effect. */
export function vacuousAnswer(study: Study, paths: readonly string[], [first]: readonly Rated[]): Answer {
  if (paths.length === 0) {
    const notes = ["Give the configurations different values under settings or vary."];
    const verdict = "The study recommends nothing, because all of its configurations have the same settings.";
    return {
      short: { headline: "No answer: all configurations have the same settings", notes },
      verdict,
      notes,
    };
  }
  const [names, it] = [listed(paths), paths.length === 1 ? "the setting" : "the settings"];
  const faults = first?.plan.faults?.length ? `faults of the kind ${listed(first.plan.faults)}` : "no faults";
  const requests = first?.readings[0]?.capacity
    ? "thousands of requests"
    : `about ${figure(first?.load?.requests ?? 0)} requests`;
  const notes = [
    `With each seed, the runs were the same down to the nanosecond, whatever the value of ${names}. A run had ${requests}, and ${faults}.`,
    `To exercise ${it}, compare values that a run of this size reaches, raise the duration or the rate, or add the workload or the fault that ${it} ${paths.length === 1 ? "is" : "are"} meant for.`,
  ];
  const headline = `No answer: ${listed(paths.map((path) => shortPath(study, path)))} had no effect on any run`;
  return {
    short: { headline, notes },
    verdict: `The study recommends nothing, because ${names} had no effect on any run.`,
    notes,
  };
}

/** The sentence that comes before any figure, if a configuration broke a guarantee in some network. */
export function warningOf(rated: readonly Rated[]): string[] {
  const count = (some: readonly Rated[]): number => new Set(some.map(({ setting }) => setting)).size;
  const invalid = count(rated.filter(violationIn));
  const all = counted(count(rated), "configuration");
  const incomplete = count(rated.filter((each) => each.incomplete !== undefined));
  const unchecked = count(rated.filter((each) => each.incomplete === undefined && isUnchecked(each)));
  return [
    ...(invalid === 0 ? [] : [`${invalid} of ${all} broke a guarantee.`]),
    ...(incomplete === 0 ? [] : [`${incomplete} of ${all} could not be tested as planned.`]),
    ...(unchecked === 0 ? [] : [`${unchecked} of ${all} had no run that could be checked.`]),
  ];
}

/** A tail that is this many times as long as another is worth a warning. */
const LONGER_TAIL = 3;

/** A goal such as the median does not see a stall of the best configuration. */
function longTail({ goal = "", limits }: Study, best: Rated, all: readonly Rated[]): readonly string[] {
  const isTailAsked = [goal, ...Object.keys(limits)].some((name) => name.startsWith("latency-p99"));
  const tailOf = ({ curves }: Rated): number | undefined =>
    curves?.percentiles?.find(([percent]) => percent === 95)?.[1];
  const tail = tailOf(best) ?? 0;
  const other = all.find(
    (each) => each.standing !== "bad" && tail > LONGER_TAIL * (tailOf(each) ?? Infinity),
  );
  if (isTailAsked || other === undefined || !goal.startsWith("latency")) return [];
  return [
    `The goal is the median, but the slowest 5% of the requests take ${figure(tail)} ms or more with ${best.setting}, against ${figure(tailOf(other) ?? 0)} ms with ${other.setting}. If that matters, set a limit on latency-p99.`,
  ];
}

/** The limits that the mean keeps, but not its whole interval. */
function doubtsAboutLimits(study: Study, best: Rated): readonly string[] {
  return unprovenLimits(study, best).map((metric) => {
    const { low, high } = best.figures[metric] as Interval;
    return `${best.setting} may still break the limit of ${limitText(metric, study.limits[metric] as number)} for ${metric} (95% confidence interval ${figure(low)} to ${figure(high)}).`;
  });
}

function range(study: Study, all: readonly Rated[]): string {
  const metric = leading(study, all);
  if (metric === undefined) return `there is no data for ${study.metrics.join(", ")}`;
  const known = ranked(metric, all).filter(({ figures }) => figures[metric] !== undefined);
  const [only, ...others] = new Set(all.map((each) => measure(metric, each)));
  if (known.length > 1 && others.length === 0) return `${metric} is ${only} with every configuration`;
  const [best, worst] = [known[0], known.at(-1)].map(
    (each) => `${measure(metric, each as Rated)} (${each?.setting})`,
  );
  return known.length === 1 ? `${metric} is ${best}` : `${metric} ranges from ${best} to ${worst}`;
}

/** The answer to a question such as "Which timeout fails over fastest?", in words. */

import { listed } from "../../../../reports/html/format.ts";
import { metricOf } from "../../../metrics/table.ts";
import { isSound } from "../baseline.ts";
import { SERVER_LIMITS } from "../causes/server-limits.ts";
import { serverLimitIn, violationIn } from "../flaws.ts";
import { mentionOf, namesOf } from "../labels.ts";
import { ranked } from "../order.ts";
import type { Rated } from "../rated.ts";
import { isOpen } from "../standing.ts";
import type { Study } from "../study.ts";
import { few, figure, limitText, measure, subjectOf } from "../words.ts";
import { variesConditions } from "./conditions.ts";
import { type GoalDecision, metricsWhere } from "./decision.ts";
import { type Answer, type Context, contrast, effortToDecide, unequalFailures, versus } from "./phrases.ts";
import { unseenIn } from "./unseen.ts";

export function answerByGoal(decision: GoalDecision, context: Context): Answer {
  const { study, all } = context;
  const { goal = "" } = study;
  if (decision.kind === "none") {
    return { headline: "No configuration can be recommended", notes: objectionsTo(study, all) };
  }
  const best = all.find(({ standing }) => standing === "best") as Rated;
  const doubtful = all.filter(
    (each) =>
      (each.standing === "doubtful" || !(goal in each.figures)) &&
      (decision.kind !== "undecided" || each !== decision.rival),
  );
  const caveats = [...caveatsOf(best, context), ...objectionsTo(study, doubtful)];
  const details = comparisonsWith(best, context);
  if (decision.kind === "undecided") {
    const { rival } = decision;
    return {
      headline: `Undecided: the ${subjectOf(goal)} is ${measure(goal, best)} with ${mentionOf(study, best)}, and ${measure(goal, rival)} with ${mentionOf(study, rival, best)}${reservationAbout(rival)}`,
      caveats: [whyUndecided(best, rival, context), ...caveats],
      details,
    };
  }
  if (all.length > 1 && all.every((each) => each === best || (isSound(each) && !(goal in each.figures))))
    return {
      headline: `Undecided: only ${mentionOf(study, best)} has data for the ${subjectOf(goal)}, so nothing was compared`,
      caveats,
    };
  const costs = ranked(goal, all)
    .filter(({ standing }) => standing === "worse")
    .flatMap((each) => otherMetrics(each, best));
  const { chosen } = decision;
  const headline = headlineOf(decision, context);
  const failures = chosen.length < all.length && unequalFailures(study, chosen);
  if (failures) caveats.unshift(`Among these configurations, ${failures}.`);
  return { headline, chosen, notes: costs.slice(0, 1), caveats, details };
}

function headlineOf(decision: Extract<GoalDecision, { chosen: unknown }>, { study, all }: Context): string {
  const { chosen, rival } = decision;
  const metric = decision.kind === "winner" ? decision.metric : (study.goal as string);
  if (decision.kind === "tie" && chosen.length === all.length) {
    const tie = `${subjectOf(metric)} differs by less than ${study.margin}%`;
    const failures = unequalFailures(study, chosen);
    return failures ? `The ${tie}, but ${failures}` : `The configurations are equivalent: the ${tie}`;
  }
  const names = namesOf(study, chosen, "or");
  if (!variesConditions(study)) return `Use ${names}: ${contrast(study, metric, chosen[0], rival)}`;
  if (rival === undefined) return `With ${names}, ${contrast(study, metric, chosen[0])}`;
  const extreme = metricOf(metric).better === "less" ? "lowest" : "highest";
  return `The ${subjectOf(metric)} is ${extreme} with ${names}: ${versus(study, metric, chosen[0], rival)}`;
}

/** Without this clause, a rival that cannot be recommended would look like the best choice. */
function reservationAbout(rival: Rated): string {
  if (rival.standing !== "doubtful") return "";
  const [metric] = rival.openLimits ?? [];
  return metric === undefined || !rival.reason.includes("the limit of")
    ? ", which cannot be recommended"
    : `, which may break the limit on ${metric}`;
}

function whyUndecided(best: Rated, rival: Rated, context: Context): string {
  const { study } = context;
  const { standing, reason, obstacle } = rival;
  if (standing === "doubtful")
    return `${mentionOf(study, rival)} may have a better ${subjectOf(study.goal as string)} than ${mentionOf(study, best)}, but cannot be recommended: ${reason}.`;
  if (obstacle) return `More runs would not help, since ${obstacle}.`;
  const seeds = Math.min(best.readings.length, rival.readings.length);
  return `${seeds} runs each show neither a difference of over ${study.margin}% nor equivalence.${effortToDecide(context, seeds)}`;
}

/** The first screen has other sentences for a violation, and for runs that did not go as planned. */
function objectionsTo(study: Study, some: readonly Rated[]): readonly string[] {
  return few(
    some.filter(isSound).map((each) => `${mentionOf(study, each)} is not recommended: ${each.reason}.`),
    " are not recommended.",
  );
}

/** What speaks against the best configuration. */
function caveatsOf(best: Rated, { study, all, rated }: Context): string[] {
  const elsewhere = rated.find((each) => each.setting === best.setting && violationIn(each));
  return [
    ...(elsewhere
      ? [
          `${best.setting} ${serverLimitIn(elsewhere) ? SERVER_LIMITS.space : "broke a guarantee"} in ${elsewhere.network}, and may do so here too.`,
        ]
      : []),
    ...(best.openLimits ?? []).map(
      (metric) =>
        `${best.setting} may still break the limit of ${limitText(metric, study.limits[metric] as number)} for ${metric}.`,
    ),
    ...unseenIn(study, [best]),
    ...longTail(study, best, all),
  ];
}

/** What the table does not say of the other configurations. */
function comparisonsWith(best: Rated, { study, all }: Context): string[] {
  const others = ranked(study.goal as string, all).filter((each) => each !== best && !violationIn(each));
  const hasEquals = others.some(({ standing }) => standing === "as good");
  return [
    ...few(
      others.flatMap(({ setting, standing, reason }) =>
        standing === "bad" ? `${setting} is ruled out: ${reason}.` : [],
      ),
      " are ruled out.",
    ),
    ...few(
      others
        .filter(isOpen)
        .flatMap(({ setting, obstacle }) => (obstacle ? `${setting} is undecided, since ${obstacle}.` : [])),
      " are undecided.",
    ),
    ...(hasEquals && !best.plan.faults?.length
      ? ["The runs had no faults, so they do not show how the configurations differ when something fails."]
      : []),
    ...few(
      others.filter(({ standing }) => standing !== "bad").flatMap((each) => otherMetrics(each, best)),
      " differ in other metrics.",
    ),
  ];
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

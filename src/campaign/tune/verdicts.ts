/** Turns the answers of src/decide into the ratings of one network, and says on which questions those still depend. */

import { metricOf, noDataFor } from "../../metrics/table.ts";
import { isAboutLimits } from "./answer/conditions.ts";
import { withLeaderChanges } from "./figures.ts";
import { doubtAbout, flawIn, gainByFailing, isBehind, isUnchecked } from "./flaws.ts";
import { obstacleTo } from "./obstacles.ts";
import { cost, decisive, isBound } from "./order.ts";
import { type Asked, askAgainst, differencesIn } from "./questions.ts";
import type { Change, Figured, Rating } from "./rated.ts";
import { FREE_BYTES, freeSizes } from "./sizes.ts";
import type { Study } from "./study.ts";
import { isBeyondLimit, limitText, named } from "./words.ts";

export interface Verdict {
  readonly rating: Rating;
  /** The questions for which further seeds could change the study's answer. The race tells which of them are settled. */
  readonly pending: readonly Asked[];
}

const MEASURED: Rating = { standing: "measured", reason: "" };

/** A vacuous study ranks nothing, but still says which configurations break a limit or a guarantee. */
export function verdictsOn(study: Study, all: readonly Figured[], isVacuous = false): Verdict[] {
  const alone = all.map((each) => byLimits(study, each, all));
  if (isVacuous)
    return alone.map(({ rating }) => ({ rating: isFlawed(rating) ? rating : MEASURED, pending: [] }));
  if (study.goal !== undefined) return byGoal(study.goal, study, all, alone);
  return decisive(study).length > 0 ? alone : byBaseline(study, all, alone);
}

function isFlawed({ standing }: Rating): boolean {
  return standing === "bad" || standing === "doubtful";
}

function byLimits(study: Study, own: Figured, all: readonly Figured[]): Verdict {
  const final = (rating: Rating): Verdict => ({ rating, pending: [] });
  const flaw = flawIn(study, own);
  if (flaw !== undefined) return final(flaw);
  const against = ({ question: { metric } }: Asked): string => {
    const beyond = metricOf(metric).better === "less" ? "above" : "below";
    const side = isBeyondLimit(study, metric, own) ? beyond : "within";
    return `${named(metric, own)}, ${side} the limit of ${limitText(metric, study.limits[metric] as number)}`;
  };
  const broken = own.limits.find(({ decision }) => decision === "broken");
  if (broken) return final({ standing: "bad", reason: against(broken), keepsLimits: false });
  const open = own.limits.filter(({ decision }) => decision === "open");
  const unproven = open.length > 0 && { openLimits: open.map(({ question }) => question.metric) };
  const doubtful = (reason: string): Verdict => final({ standing: "doubtful", reason, ...unproven });
  const doubt = doubtAbout(study, own);
  if (doubt !== undefined) return doubtful(doubt);
  for (const each of own.limits) {
    const {
      name,
      better,
      ofRequests,
      ifUnfinished = "the true value may be higher",
    } = metricOf(each.question.metric);
    if (each.doubt === "no data") return doubtful(noDataFor(name));
    if (each.doubt === "unfinished") return doubtful(`${against(each)}, but ${ifUnfinished}`);
    if (each.decision === "held" && better === "less" && ofRequests && isBehind(own))
      return doubtful(`${against(each)}, but it fell behind the load, so a longer run may break that limit`);
  }
  if (own.limits.length === 0) return final(MEASURED);
  const reason = own.limits.map(against).join("; ");
  const beyond = open.find(({ question }) => isBeyondLimit(study, question.metric, own));
  if (!beyond && all.some((other) => freeSizes([own, other]).length > 0))
    return final({ standing: "undecided", reason: `${reason}, but ${FREE_BYTES}`, obstacle: FREE_BYTES });
  const telling = beyond ?? open[0];
  const pending = own.limits;
  if (telling === undefined) return { rating: { standing: "measured", reason, keepsLimits: true }, pending };
  const why =
    telling.doubt === "few requests"
      ? "the requests are too few for that percentile; raise the rate, the duration or the seeds"
      : `${telling.seeds} runs do not prove that`;
  const standing = beyond ? "doubtful" : "undecided";
  return { rating: { standing, reason: `${against(telling)}, but ${why}`, ...unproven }, pending };
}

/** Only a configuration with a flaw can be better than the best, and the flaw then gives its standing. */
const STANDINGS = {
  better: "undecided",
  worse: "worse",
  equivalent: "as good",
  undecided: "undecided",
} as const;

function byGoal(goal: string, study: Study, all: readonly Figured[], alone: readonly Verdict[]): Verdict[] {
  const within = all.filter((_, i) => !isFlawed((alone[i] as Verdict).rating));
  const checked = all.map((each, i): Verdict => {
    const reason = within.includes(each) ? gainByFailing(goal, study, each, within) : undefined;
    return reason ? { rating: { standing: "doubtful", reason }, pending: [] } : (alone[i] as Verdict);
  });
  const order = withLeaderChanges([goal]).concat(study.metrics);
  const [best] = all
    .filter((_, i) => !isFlawed((checked[i] as Verdict).rating))
    .sort((a, b) => order.map((metric) => cost(metric, a) - cost(metric, b)).find(Boolean) ?? 0);
  const others = withLeaderChanges(study.metrics).filter((metric) => metric !== goal);
  return all.map((own, i): Verdict => {
    const { rating, pending } = checked[i] as Verdict;
    if (best === undefined || own.figures[goal] === undefined || own.idle) return { rating, pending };
    const { obstacle: _, ...limited } = rating;
    if (own === best) return { rating: { ...limited, standing: "best", reason: named(goal, own) }, pending };
    const differences = differencesIn(study, others, own, best);
    const given = askAgainst(study, goal, own, best);
    const reverse = cost(goal, own) < cost(goal, best) ? askAgainst(study, goal, best, own) : undefined;
    const obstacle = obstacleTo(reverse ?? given, study, own, best, Object.keys(differences).length > 0);
    const verdict = obstacle
      ? "undecided"
      : reverse
        ? ({ broken: "better", held: "equivalent", open: "undecided" } as const)[reverse.decision]
        : ({ broken: "worse", held: "equivalent", open: "undecided" } as const)[given.decision];
    const compared = { comparison: { verdict }, differences, ...(obstacle && { obstacle }) };
    const reason = `${named(goal, own)}, against ${named(goal, best)} with ${best.setting}`;
    return {
      rating: { ...limited, ...(!isFlawed(rating) && { standing: STANDINGS[verdict], reason }), ...compared },
      pending: [
        ...(verdict === "worse" && !isAboutLimits(study) ? [] : pending),
        ...(isFlawed(rating) || obstacle ? [] : [given]),
      ],
    };
  });
}

/** A study without a goal or limits compares each configuration with the first sound one, in every metric. */
function byBaseline(study: Study, all: readonly Figured[], alone: readonly Verdict[]): Verdict[] {
  const [baseline, ...others] = all.filter((each) => flawIn(study, each) === undefined && !isUnchecked(each));
  return all.map((own, i): Verdict => {
    const { rating } = alone[i] as Verdict;
    if (baseline === undefined || !others.includes(own)) return { rating, pending: [] };
    const answers = study.metrics
      .filter((metric) => metric in own.figures || metric in baseline.figures)
      .map((metric) => askAgainst(study, metric, own, baseline));
    const changeBy = ({ decision, doubt, question: { metric } }: Asked): Change => {
      if (decision === "broken") return "worse";
      if (askAgainst(study, metric, baseline, own).decision === "broken") return "better";
      const isHidden =
        [own, baseline].some((each) => isBound(metric, each)) || freeSizes([own, baseline]).length > 0;
      if (decision === "held") return isHidden ? "unmeasured" : "no worse";
      return doubt === "no data" || doubt === "unfinished" ? "unmeasured" : "undecided";
    };
    const changes = Object.fromEntries(answers.map((each) => [each.question.metric, changeBy(each)]));
    const having = (...wanted: readonly Change[]): Asked[] =>
      answers.filter(({ question }) => wanted.includes(changes[question.metric] as Change));
    const gains = having("better").map(({ question }) => askAgainst(study, question.metric, baseline, own));
    const losses = having("worse");
    const pending = losses.length > 0 ? losses : [...having("undecided", "no worse"), ...gains];
    return { rating: { ...rating, changes }, pending };
  });
}

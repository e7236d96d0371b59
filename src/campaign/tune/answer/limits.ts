/** The answer to a question such as "How slow may the disk be?", in words. */
import { capital, listed } from "../../../../reports/html/format.ts";
import { metricOf } from "../../../metrics/table.ts";
import { scheduledField } from "../../../settings/scheduled-faults.ts";
import { SPELLINGS } from "../../../settings/spellings.ts";
import { mentionOf, namesOf, shortPath, withShortNames } from "../labels.ts";
import type { Rated } from "../rated.ts";
import type { Study } from "../study.ts";
import { eventsOf, few, isBeyondLimit, limitText, subjectOf, valueText } from "../words.ts";
import { fieldsOf, isCondition, variesConditions } from "./conditions.ts";
import type { LimitDecision } from "./decision.ts";
import { type Answer, type Context, contrast, effortToDecide } from "./phrases.ts";
import { type Threshold, thresholdsOf, valueIn } from "./thresholds.ts";
import { unseenIn } from "./unseen.ts";

export function answerByLimits(decision: LimitDecision, context: Context): Answer {
  const { study, all } = context;
  const { kept, broken, open } = decision;
  const effort = (own: Rated): string =>
    own === open.at(-1) && own.standing === "undecided" && own.openLimits
      ? effortToDecide(context, own.readings.length)
      : "";
  const caveats = [
    ...few(
      open.map((each) => `It is still open for ${mentionOf(study, each)}: ${each.reason}.${effort(each)}`),
      " configurations are undecided.",
    ),
    ...unseenIn(study, kept),
  ];
  const details = few(
    [...kept, ...broken].map((each) => figuresIn(study, each, Object.keys(study.limits))),
    " configurations are in the table.",
  );
  const choice = (some: readonly Rated[]): Pick<Answer, "chosen"> =>
    variesConditions(study) || some.length !== 1 ? {} : { chosen: some };
  if (decision.kind === "threshold") {
    const { threshold } = decision;
    return { headline: thresholdInWords(study, threshold), ...choice([threshold.kept]), caveats, details };
  }
  const thresholds = (kept.length > 0 ? thresholdsOf(study, all) : []).map(
    (each) => `${thresholdInWords(study, each)}.`,
  );
  const breaches = broken.map((each) => {
    const beyond = Object.keys(study.limits).filter((metric) => isBeyondLimit(study, metric, each));
    return figuresIn(study, each, beyond);
  });
  return {
    headline: headlineOf(study, decision, all.length),
    ...choice(kept),
    notes:
      thresholds.length > 0
        ? few(thresholds, " thresholds are in the full answer.")
        : few(breaches, " configurations break a limit."),
    caveats,
    details: [...thresholds, ...details],
  };
}

function headlineOf(study: Study, decision: LimitDecision, count: number): string {
  const { kept, broken, open } = decision;
  const names = (some: readonly Rated[]): string =>
    count > 1 && some.length === count ? "every configuration" : namesOf(study, some, "and");
  if (kept.length === 1 && !variesConditions(study)) return `Use ${names(kept)}: ${claimOf(study)}`;
  if (kept.length > 0) return `With ${names(kept)}, ${claimOf(study)}`;
  if (open.length > 0)
    return `Undecided: the runs do not show whether ${claimOf(study)} with ${namesOf(study, open, "or")}`;
  if (broken.length === 0) return "No configuration can be recommended";
  const [[metric, limit] = ["", 0], ...others] = Object.entries(study.limits);
  if (others.length > 0) return `With ${names(broken)}, a limit is broken`;
  const side = metricOf(metric).better === "less" ? "above" : "below";
  return `With ${names(broken)}, the ${subjectOf(metric)} is ${side} the limit of ${limitText(metric, limit)}`;
}

/** What it means to keep the limits, such as "the median latency stays under 100 ms". */
function claimOf({ limits }: Study): string {
  const [[metric, limit] = ["", 0], ...others] = Object.entries(limits);
  if (others.length > 0) return "all limits hold";
  const { better, unit } = metricOf(metric);
  const isTime = unit === "s" || unit === "ms";
  if (limit === 0 && better === "less" && !isTime) return `no ${eventsOf(metric)} were seen`;
  const side = better === "more" ? "at or above" : isTime && limit > 0 ? "under" : "at or below";
  return `the ${subjectOf(metric)} stays ${side} ${limitText(metric, limit)}`;
}

/** "With slow, the median latency is 900 ms." */
function figuresIn(study: Study, own: Rated, metrics: readonly string[]): string {
  const clauses = metrics.flatMap((metric) => (metric in own.figures ? contrast(study, metric, own) : []));
  return `With ${mentionOf(study, own)}, ${listed(clauses) || own.reason}.`;
}

function thresholdInWords(study: Study, { others, path, kept, broken, keepers }: Threshold): string {
  const start = others === "" ? "" : `with ${withShortNames(study, others)}, `;
  if (isCondition(path)) {
    const [mildest, good, bad] = [keepers.at(-1) ?? kept, kept, broken].map((each) =>
      amountInWords(study, path, each),
    );
    const reach = `at ${conditionInWords(study, path, kept)} of ${keepers.length > 1 ? `${mildest} to ` : ""}${good}`;
    return capital(`${start}${claimOf(study)} ${reach}, but not at ${bad}`);
  }
  const [bad, ...good] = [broken, ...keepers].map(({ setting }) =>
    valueText(fieldsOf(study, setting).get(path)),
  );
  const values = [good.slice(0, -1).join(", "), good.at(-1)].filter(Boolean).join(" or ");
  return capital(`${start}use ${shortPath(study, path)}=${values}: ${claimOf(study)}, but not with ${bad}`);
}

/** "a disk latency" for the `latencyMs` of a scheduled `disk-slow`, or "a value size" for `valueSize`. */
function conditionInWords(study: Study, path: string, { setting }: Rated): string {
  const scheduled = scheduledField(path);
  const whole = scheduled
    ? `${valueText(fieldsOf(study, setting).get(scheduled.nameAt))}.${scheduled.field}`
    : path;
  const words = whole
    .replace(/.*\.at$/, "fault.start")
    .replace(/-slow(?=\.(?!duration))|Ms$/g, "")
    .replace(/\.|(?=[A-Z])/g, " ")
    .toLowerCase()
    .replace(/^(\S+) \1$/, "$1");
  return `${/^[aeiou]/.test(words) ? "an" : "a"} ${words}`;
}

/** The value of a condition with its unit. */
function amountInWords(study: Study, path: string, own: Rated): string {
  const value = valueIn(study, path, own);
  if (typeof value !== "number") return valueText(value);
  if (SPELLINGS.get(path.replace(/\.\d+\./, ".*.")) === "seconds") return `${value} s`;
  return `${value}${path.endsWith("Ms") ? " ms" : path === "rate" ? " requests a second" : ""}`;
}

/** The answer to a question such as "How slow may the disk be?": which configurations keep the limits. */
import { listed } from "../../../../reports/html/format.ts";
import { isSound } from "../baseline.ts";
import { namesOf, withShortNames } from "../labels.ts";
import { type Rated, violationIn } from "../rating.ts";
import type { Study } from "../study.ts";
import { boundsOf, few, limitsInWords, measure, valueText } from "../words.ts";
import { type Threshold, thresholdsOf } from "./axes.ts";
import type { ShortAnswer } from "./short.ts";

export function limitsVerdict({ limits }: Study, all: readonly Rated[]): string {
  const metrics = Object.keys(limits);
  const quoted = (each: Rated): string =>
    `${each.setting} (${metrics.map((metric) => (metric in each.figures ? measure(metric, each) : "no data")).join(", ")})`;
  const [kept, broken, open] = [true, false, undefined].map((wanted) =>
    listed(few(all.filter((each) => each.keepsLimits === wanted && !violationIn(each)).map(quoted), "")),
  );
  const every = (wanted: boolean): string =>
    all.length > 1 && all.every(({ keepsLimits }) => keepsLimits === wanted) ? "every configuration: " : "";
  const parts = [
    kept && `kept by ${every(true)}${kept}`,
    broken && `broken by ${every(false)}${broken}`,
    open && `undecided for ${open}`,
  ].filter(Boolean);
  if (parts.length === 0) return "no configuration can be recommended.";
  const bounds = listed(boundsOf(limits));
  return `${metrics.length > 1 ? `the limits ${bounds} are` : `the limit ${bounds} is`} ${parts.join(", and ")}.`;
}

/** "Use nodes=5 or more: nodes=4 breaks the limit of 2 % on unserved requests". */
function needOf(study: Study, { others, path, kept, broken, side }: Threshold): string {
  const [good, bad] = [kept, broken].map(({ setting }) => valueText(study.settings[setting]?.[path]));
  const limits = Object.entries(study.limits);
  return `${others ? `With ${others}, use` : "Use"} ${path}=${good} or ${side}: ${path}=${bad} breaks ${limits.length > 1 ? "a limit" : limitsInWords(limits)}`;
}

export function needsOf(study: Study, all: readonly Rated[]): string[] {
  return thresholdsOf(study, all).map((each) => `${needOf(study, each)}.`);
}

export function answerByLimits(study: Study, all: readonly Rated[]): ShortAnswer {
  const keepers = all.filter(({ keepsLimits }) => keepsLimits);
  const open = all.filter((each) => each.keepsLimits === undefined && isSound(each));
  const limit = limitsInWords(Object.entries(study.limits));
  const caveats =
    open.length === 0 ? [] : [`The runs do not decide whether ${namesOf(study, open, "or")} keeps ${limit}.`];
  const [threshold] = thresholdsOf(study, all);
  if (threshold?.others === "")
    return { headline: withShortNames(study, needOf(study, threshold)), chosen: [threshold.kept], caveats };
  if (keepers.length === 0) {
    const isSure = all.every(({ keepsLimits }) => keepsLimits === false);
    return { headline: `No configuration ${isSure ? "keeps" : "was shown to keep"} ${limit}`, caveats };
  }
  if (keepers.length === 1)
    return {
      headline: `Use ${namesOf(study, keepers, "or")}, which keeps ${limit}`,
      chosen: keepers,
      caveats,
    };
  const subject =
    keepers.length === all.length
      ? "Every configuration keeps"
      : `${keepers.length} of ${all.length} configurations keep`;
  return {
    headline: `${subject} ${limit}`,
    notes: few(needsOf(study, all), " thresholds are in the full answer."),
    caveats,
  };
}

/** What each varied setting does by itself: whether it matters, and between which values it breaks the limits. */
import { groupBy } from "../../../../core/history/group.ts";
import type { Json } from "../../../../core/history/op.ts";
import { BANDWIDTH, CPU_SHARE, DATA_SIZE } from "../../../../core/plan/quantities.ts";
import { combinations } from "../../../../core/plan.ts";
import { listed } from "../../../../reports/html/format.ts";
import { nounOf } from "../../../metrics/words.ts";
import { changeIn, isSound } from "../baseline.ts";
import { axesOf } from "../labels.ts";
import { type Rated, ranked } from "../rating.ts";
import type { Study } from "../study.ts";
import { measure, valueText } from "../words.ts";

/** The configurations that differ only in one setting, by the values of the other settings. */
function linesAlong(path: string, study: Study, all: readonly Rated[]): [string, readonly Rated[]][] {
  const grid = new Set(combinations(study.vary).map(({ name }) => name));
  const others = axesOf(study).filter((each) => each !== path);
  return [
    ...groupBy(
      all.filter(({ setting }) => grid.has(setting)),
      ({ setting }) => listed(others.map((each) => `${each}=${valueText(study.settings[setting]?.[each])}`)),
    ),
  ];
}

/** A sentence for each varied setting, or a single sentence if the configurations have names. */
export function effectsOn(metric: string, study: Study, rated: readonly Rated[]): string[] {
  const all = ranked(metric, rated).filter((each) => metric in each.figures && isSound(each));
  const noun = nounOf(metric);
  const effectOf = (subject: string, lines: readonly (readonly Rated[])[]): string[] => {
    const pairs = lines.flatMap((line) =>
      line.slice(1).map((own) => {
        const best = line[0] as Rated;
        return { ...changeIn(metric, study, own, best, rated.length), best };
      }),
    );
    const { own, best } = pairs.findLast(({ verdict }) => verdict === "worse") ?? {};
    if (own && best)
      return [
        `${subject} matters for the ${noun}, which is ${measure(metric, best)} with ${best.setting}, against ${measure(metric, own)} with ${own.setting}.`,
      ];
    if (pairs.length === 0 || all.every(({ figures }) => figures[metric]?.value === 0)) return [];
    return pairs.every(({ verdict }) => verdict === "equivalent")
      ? [`${subject} changes the ${noun} by less than ${study.margin}% in these runs.`]
      : [
          `${subject} made no clear difference to the ${noun}. The runs do not rule out a difference of ${study.margin}%, and more runs (--trials) may show one.`,
        ];
  };
  const axes = axesOf(study);
  if (axes.length === 0) return effectOf("The choice of configuration", [all]);
  return axes.flatMap((path) =>
    effectOf(
      path,
      linesAlong(path, study, all).map(([, line]) => line),
    ),
  );
}

/** Undefined if the values have no order. */
function amountsOf(values: readonly (Json | undefined)[]): readonly number[] | undefined {
  return [
    values,
    ...[BANDWIDTH, CPU_SHARE, DATA_SIZE].map(({ amountOf }) => values.map((each) => amountOf(each))),
  ].find((amounts) => amounts.every((each) => typeof each === "number")) as readonly number[] | undefined;
}

/** Where the values of a setting begin to keep the limits. */
export interface Threshold {
  /** The values of the other settings, if there are any. */
  readonly others: string;
  readonly path: string;
  /** The last configuration that keeps the limits, and the first that breaks them. */
  readonly kept: Rated;
  readonly broken: Rated;
  /** On which side of `kept` all values that were tried keep the limits. */
  readonly side: "more" | "less";
}

/** The thresholds of the ordered setting with the most values. There is none where the verdict changes twice. */
export function thresholdsOf(study: Study, rated: readonly Rated[]): Threshold[] {
  const valuesAt = (path: string): readonly Json[] => study.vary[path] ?? [];
  const [path] = axesOf(study)
    .filter((each) => amountsOf(valuesAt(each)))
    .sort((a, b) => valuesAt(b).length - valuesAt(a).length);
  if (path === undefined) return [];
  const amounts = amountsOf(valuesAt(path)) ?? [];
  const valueIn = ({ setting }: Rated): Json => study.settings[setting]?.[path] ?? null;
  const amountIn = (each: Rated): number => amounts[valuesAt(path).indexOf(valueIn(each))] ?? 0;
  return linesAlong(path, study, rated).flatMap(([others, line]) =>
    (["less", "more"] as const).flatMap((side) => {
      const sorted = line.toSorted((a, b) => (amountIn(a) - amountIn(b)) * (side === "less" ? 1 : -1));
      const keepers = sorted.filter(({ keepsLimits }) => keepsLimits);
      const [kept, broken] = [keepers.at(-1), sorted.find(({ keepsLimits }) => keepsLimits === false)];
      return kept && broken && kept === sorted[keepers.length - 1]
        ? { others, path, kept, broken, side }
        : [];
    }),
  );
}

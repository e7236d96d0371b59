/** Whether each varied setting matters by itself. */
import { groupBy } from "../../../../core/history/group.ts";
import { combinations } from "../../../../core/plan.ts";
import { listed } from "../../../../reports/html/format.ts";
import { changeIn, isSound } from "../baseline.ts";
import { axesOf } from "../labels.ts";
import { ranked } from "../rating/order.ts";
import type { Rated } from "../rating/rated.ts";
import type { Study } from "../study.ts";
import { measure, subjectOf, valueText } from "../words.ts";

/** The configurations that differ only in one setting, by the values of the other settings. */
export function linesAlong(path: string, study: Study, all: readonly Rated[]): [string, readonly Rated[]][] {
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
  const noun = subjectOf(metric);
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

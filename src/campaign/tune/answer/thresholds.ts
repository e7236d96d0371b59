/** Finds the values of a setting between which the configurations begin to break the limits. */
import { groupBy } from "../../../../core/history/group.ts";
import type { Json } from "../../../../core/history/op.ts";
import { settingAt } from "../../../../core/plan/layers.ts";
import { BANDWIDTH, CPU_SHARE, DATA_SIZE } from "../../../../core/plan/quantities.ts";
import { combinations } from "../../../../core/plan.ts";
import { listed } from "../../../../reports/html/format.ts";
import { axesOf } from "../labels.ts";
import type { Rated } from "../rated.ts";
import type { Study } from "../study.ts";
import { valueText } from "../words.ts";
import { fieldsOf, isCondition, variedFields } from "./conditions.ts";

export interface Threshold {
  /** The values of the other settings, if there are any. */
  readonly others: string;
  readonly path: string;
  /** The last configuration that keeps the limits, and the first that breaks them. */
  readonly kept: Rated;
  readonly broken: Rated;
  /** All configurations that keep the limits, beginning with `kept`. Nothing is known of values beyond the last. */
  readonly keepers: readonly Rated[];
}

/**
 * The thresholds of one setting whose values have an order. That is a condition if the study varies one, and otherwise the
 * setting with the most values. There is no threshold where the verdict changes twice.
 */
export function thresholdsOf(study: Study, all: readonly Rated[]): Threshold[] {
  const fields = variedFields(study);
  const sizeOf = (path: string): number => study.vary[path]?.length ?? 0;
  // Configurations that have names lie on one line if they differ in a single field.
  const isOneLine = fields.length === 1;
  const linesOf = (path: string): [string, readonly Rated[]][] =>
    isOneLine
      ? [["", all.filter((each) => fieldsOf(study, each.setting).has(path))]]
      : linesAlong(path, study, all);
  const [path] = (isOneLine ? fields : axesOf(study))
    .filter((each) => linesOf(each).every(([, line]) => amountsOf(study, each, line)))
    .sort((a, b) => Number(isCondition(b)) - Number(isCondition(a)) || sizeOf(b) - sizeOf(a));
  if (path === undefined) return [];
  return linesOf(path).flatMap(([others, line]) => {
    const amounts = amountsOf(study, path, line) ?? [];
    const amountIn = (each: Rated): number => amounts[line.indexOf(each)] ?? 0;
    return (["less", "more"] as const).flatMap((side) => {
      const sorted = line.toSorted((a, b) => (amountIn(a) - amountIn(b)) * (side === "less" ? 1 : -1));
      const keepers = sorted.filter(({ keepsLimits }) => keepsLimits);
      const [kept, broken] = [keepers.at(-1), sorted.find(({ keepsLimits }) => keepsLimits === false)];
      return kept && broken && kept === sorted[keepers.length - 1]
        ? { others, path, kept, broken, keepers: keepers.toReversed() }
        : [];
    });
  });
}

/** The value of a setting as the plan has it, in which a time such as `250ms` has become a number. */
export function valueIn(study: Study, path: string, { plan, setting }: Rated): Json | undefined {
  const planned = settingAt(plan, path);
  return typeof planned === "number" ? planned : fieldsOf(study, setting).get(path);
}

/** Undefined if the values have no order. */
function amountsOf(study: Study, path: string, line: readonly Rated[]): readonly number[] | undefined {
  const values = line.map((each) => valueIn(study, path, each));
  return [
    values,
    ...[BANDWIDTH, CPU_SHARE, DATA_SIZE].map(({ amountOf }) => values.map((each) => amountOf(each))),
  ].find((amounts) => amounts.every((each) => typeof each === "number")) as readonly number[] | undefined;
}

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

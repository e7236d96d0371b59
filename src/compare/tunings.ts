/** Two tunings, as `faultline tune --json` writes them: the figures of each setting in each network. */

import { groupBy } from "../../core/history/group.ts";
import type { Scope } from "../../core/scope.ts";
import { Conclusion } from "../campaign/tune/conclusion.ts";
import type { Rated } from "../campaign/tune/rated.ts";
import { label } from "../campaign/tune/standing.ts";
import { estimate } from "../decide/estimate.ts";
import { type Arm, answer } from "../decide/question.ts";
import { COMPARED, findMetric, kindOf, metricOf } from "../metrics/table.ts";
import { nounOf } from "../metrics/words.ts";
import { isDeterministic } from "../registry.ts";
import { declarePlan } from "../store/masks.ts";
import { parseStored } from "../store/stored-json.ts";
import { type Difference, namesIn, type Section, scopeOfBoth } from "./comparison.ts";
import { rowOf, type Shown, shownOf } from "./figure.ts";
import { differingSettings, SETTINGS } from "./settings.ts";

export type Tuning = Pick<Conclusion, "study" | "rated" | "methods">;

/** What both tunings are compared by, so that a change of the study alone makes neither worse. */
interface Yardstick {
  /** The goals of both studies. If neither has one, every metric is a goal. */
  readonly goals: readonly string[];
  /** Those of B, and those that only A has. */
  readonly limits: ReadonlyMap<string, number>;
  /** The metrics that B tried to measure. */
  readonly asked: readonly string[];
  /** The metrics by which B can be worse. */
  readonly decisive: readonly string[];
  readonly margin: number;
  /** How many questions are asked in all configurations together. */
  readonly among: number;
  /** Whether both releases have measured a metric by the same method. */
  hasOneMethod(metric: string): boolean;
}

/** Throws UsageError that begins with `source`. */
export function parseTuning(value: unknown, source: string): Tuning {
  return parseStored(Conclusion, value, source);
}

/** A setting is worse if it violates a limit or a guarantee that it kept, or if a figure is worse. */
export function compareTunings(a: Tuning, b: Tuning): readonly Section[] {
  const [before, after, yardstick] = [named(a), named(b), yardstickOf(a, b)];
  const configurations = namesIn(before.keys(), after.keys()).map((name) => ({
    title: name,
    differences: differences(before.get(name), after.get(name), yardstick, standingOf(name, a, b)),
  }));
  return [...configurations, { title: SETTINGS, differences: settings(a, b) }];
}

/** The JSON keeps the stored standings, and a reader gets the words of `tune`. */
function standingOf(name: string, ...sides: readonly [Tuning, Tuning]): Difference {
  const [a, b] = sides.map((side) => named(side).get(name));
  const labels = { a: a ? label(a, sides[0].rated) : "", b: b ? label(b, sides[1].rated) : "" };
  const standing = labels.a === labels.b ? "same" : "other";
  return { name: "standing", a: a?.standing ?? "", b: b?.standing ?? "", standing, labels };
}

/** A difference that all common configurations have is named once, and any other with its configuration. */
function settings(a: Tuning, b: Tuning): readonly Difference[] {
  const after = named(b);
  const each = [...named(a)].flatMap(([where, { plan }]) => {
    const other = after.get(where)?.plan;
    if (plan === undefined || other === undefined) return [];
    for (const each of [plan, other]) declarePlan(each);
    return [differingSettings(plan, other).map((row) => ({ where, row }))];
  });
  return [...groupBy(each.flat(), ({ row }) => JSON.stringify(row)).values()].flatMap((same) =>
    same.length === each.length
      ? same[0].row
      : same.map(({ where, row }) => ({ ...row, name: `${row.name} (${where})` })),
  );
}

/** A configuration that both have counts as checked only if a guarantee, a goal or a limit could be compared. */
export function scopeOfTunings(a: Tuning, b: Tuning): Scope {
  const [before, after, yardstick] = [named(a), named(b), yardstickOf(a, b)];
  const omitted = [...before].flatMap(([what, x]) => {
    const y = after.get(what);
    const why = y && whyOmitted(x, y, yardstick);
    return why ? [{ what, why }] : [];
  });
  const compared = (side: typeof before): string[] =>
    [...side.keys()].filter((name) => omitted.every(({ what }) => what !== name));
  const scope = scopeOfBoth("configuration", compared(before), compared(after));
  return { ...scope, notCompared: [...omitted, ...scope.notCompared] };
}

function named({ rated }: Tuning): ReadonlyMap<string, Rated> {
  return new Map(rated.map((each) => [`${each.setting}, ${each.network}`, each]));
}

function yardstickOf(a: Tuning, b: Tuning): Yardstick {
  const measured = ({ study, rated }: Tuning): string[] =>
    rated
      .flatMap(({ figures }) => Object.keys(figures))
      .filter((name) => study.metrics?.includes(name) ?? true);
  const stated = [b.study.goal ?? [], a.study.goal ?? []].flat();
  const goals = namesIn(stated.length > 0 ? stated : measured(a), []);
  const limits = new Map(Object.entries({ ...a.study.limits, ...b.study.limits }));
  const asked = b.study.metrics ?? [];
  const after = named(b);
  const shared = [...named(a).keys()].filter((name) => after.has(name));
  const decisive = namesIn(
    [...goals, ...limits.keys(), ...asked],
    COMPARED.map(({ name }) => name),
  );
  return {
    goals,
    limits,
    asked,
    decisive,
    margin: b.study.margin,
    among: shared.length * decisive.length,
    hasOneMethod: (metric) => a.methods?.[metric] === b.methods?.[metric],
  };
}

function validityOf({ readings }: Rated): "valid" | "invalid" | "unknown" {
  if (readings.some(({ validity }) => validity === "invalid")) return "invalid";
  return readings.length > 0 && readings.every(({ validity }) => validity !== "valid") ? "unknown" : "valid";
}

function whyOmitted(a: Rated, b: Rated, { goals, limits }: Yardstick): string | undefined {
  const [x, y] = [validityOf(a), validityOf(b)];
  if (y === "unknown") return "no run could be checked in B";
  if (x === "invalid" || y === "invalid") return x === y ? "broke a guarantee in both" : undefined;
  const isShared = (metric: string): boolean => Boolean(figureOf(a, metric) && figureOf(b, metric));
  return [...goals, ...limits.keys()].some(isShared) ? undefined : "no goal or limit was measured in both";
}

function armOf(rated: Rated | undefined): Arm {
  return { runs: rated?.readings ?? [] };
}

/** The figure that the study has reported. The runs also have some metrics that it has not asked for. */
function figureOf(rated: Rated | undefined, metric: string) {
  const reported = rated?.figures[metric];
  if (reported === undefined) return findMetric(metric) && estimate(metric, armOf(rated).runs);
  return { ...reported, ...(rated?.lowerBounds?.includes(metric) && { isUnfinished: true as const }) };
}

function differences(
  a: Rated | undefined,
  b: Rated | undefined,
  yardstick: Yardstick,
  standing: Difference,
): Difference[] {
  const { decisive } = yardstick;
  const [x = "", y = ""] = [a, b].map((rated) => rated && validityOf(rated));
  // What was measured while a guarantee was broken is no baseline, and no result.
  const isSound = a && b && x !== "invalid" && y !== "invalid";
  const reported = Object.keys({ ...a?.figures, ...b?.figures }).filter((name) => kindOf(name) === undefined);
  const figures = namesIn(reported, decisive).flatMap((name): Difference[] => {
    const shown = shownOf(figureOf(a, name), figureOf(b, name));
    if (shown.a === "" && shown.b === "") return [];
    const decides = isSound && decisive.includes(name) && findMetric(name);
    return [
      { name, ...(decides ? assessed(name, [a, b], shown, yardstick) : { ...shown, standing: "same" }) },
    ];
  });
  return [
    ...(x === "invalid" || y === "invalid" || y === "unknown" ? [guarantees(x, y)] : []),
    standing,
    ...figures,
  ];
}

function assessed(
  metric: string,
  [a, b]: readonly [Rated, Rated],
  shown: Shown,
  { goals, limits, asked, margin: stated, among, hasOneMethod }: Yardstick,
): Omit<Difference, "name"> {
  const [against, arm] = [armOf(a), armOf(b)];
  const [isGoal, limit] = [goals.includes(metric), limits.get(metric)];
  const margin =
    isGoal || isDeterministic(b.plan ?? {}) ? stated : Math.max(stated, metricOf(metric).margin.real);
  const change = rowOf(
    { metric, arm, against, margin, probeInterval: b.plan?.probeInterval, comparesMaxima: true },
    {
      among,
      shown,
      isRequired: shown.b === "" && (isGoal || limit !== undefined) && asked.includes(metric),
      ...(isGoal && { tolerance: margin }),
    },
  );
  const [wasBroken, isBroken] = [a, b].map(
    (side) => limit !== undefined && breaks(side, metric, limit, among),
  );
  const isCrossed = wasBroken !== isBroken && change.seeds !== 0 && change.standing !== "worse";
  const row = {
    ...(isCrossed ? ({ ...shown, standing: isBroken ? "worse" : "better" } as const) : change),
    ...(isGoal && { isAsked: true }),
    ...(limit !== undefined && { limit }),
  };
  if (hasOneMethod(metric.replace(/\..*/s, ""))) return row;
  // Another way of measuring alone can change a figure, so such a change says nothing about the system.
  const doubt = `the ${nounOf(metric)} differs, but A and B measured it in different ways; run the older study again`;
  const differs = row.standing !== "same" || ("doubt" in row && shown.b !== "");
  return { ...row, standing: "same", isOpen: true, ...(differs && { doubt }) };
}

/** A stored study lacks the parts of its runs during the faults, but has the interval that the test gave them. */
function breaks(rated: Rated, metric: string, limit: number, among: number): boolean {
  const part = rated.duringFaults?.includes(metric) ? rated.figures[metric] : undefined;
  if (part) return metricOf(metric).better === "less" ? part.low > limit : part.high < limit;
  return answer({ metric, arm: armOf(rated), against: limit }, among).decision === "broken";
}

function guarantees(a: string, b: string): Difference {
  const row = { name: "guarantees", a, b };
  if (a === b || a === "" || b === "") return { ...row, standing: a === b ? "same" : "other" };
  if (b === "unknown") return { ...row, standing: "other", doubt: "no run of B could be checked" };
  return { ...row, standing: b === "invalid" ? "worse" : "better" };
}

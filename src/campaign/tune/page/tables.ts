/** The tables of a study's figures. */
import type { Field } from "../../../../reports/html/csv.ts";
import { capital, listed, sentence } from "../../../../reports/html/format.ts";
import type { Row, Table } from "../../../../reports/study/table.ts";
import { kindOf, metricOf } from "../../../metrics/table.ts";
import { headingOf, withUnit } from "../../../metrics/words.ts";
import { numeric, type Section, span, type Text } from "../../output/summary.ts";
import { decide } from "../answer/decision.ts";
import { isUnseen } from "../answer/unseen.ts";
import { baselineOf, changesOf, isUndecided } from "../baseline.ts";
import { SERVER_LIMITS } from "../causes/server-limits.ts";
import type { Conclusion } from "../conclusion.ts";
import { differingPaths, valuesOf } from "../effect.ts";
import { withLeaderChanges } from "../figures.ts";
import { isUnchecked, serverLimitIn, violationIn } from "../flaws.ts";
import { coordinatesOf, fullNameOf, nameOf, withShortNames } from "../labels.ts";
import { leading, ranked } from "../order.ts";
import { flagsOf } from "../overrides.ts";
import type { Rated } from "../rated.ts";
import { label } from "../standing.ts";
import type { Study } from "../study.ts";
import {
  eventsOf,
  figure,
  inUnit,
  isBeyondLimit,
  measure,
  shownRatio,
  subjectOf,
  valueText,
} from "../words.ts";

/** Green is kept for the choice. */
const COLOURS = [0, 1, 4, 3, 6, 5, 7, 8].map((i) => `var(--node${i})`);

/** The configurations of one network, and those of them that are recommended. */
export interface Group {
  readonly all: readonly Rated[];
  readonly chosen: readonly Rated[];
}

/** By name, the colours of the configurations that are plotted: the best ones, if there are too many. */
export function coloursOf(study: Study, { all, chosen }: Group): ReadonlyMap<string, string> {
  const byMerit = ranked(leading(study, all) ?? (study.metrics[0] as string), all);
  const plotted = [...new Set([...chosen, baselineOf(study, all) ?? [], ...byMerit].flat())].slice(
    0,
    COLOURS.length,
  );
  const choice = study.networks.length === 1 ? chosen[0] : undefined;
  return new Map(
    all
      .filter((each) => plotted.includes(each))
      .map((each, i) => [each.setting, each === choice ? "var(--node2)" : (COLOURS[i] as string)]),
  );
}

export function networkTable(conclusion: Conclusion, group: Group): Table {
  const { study } = conclusion;
  const { all, chosen } = group;
  const [metrics, colours] = [shownMetrics(study, all), coloursOf(study, group)];
  const [metric = ""] = metrics;
  const isGrid = all.every((each) => coordinatesOf(study, each).length > 0);
  const keysOf = (each: Rated): (readonly [string, string])[] =>
    isGrid ? coordinatesOf(study, each) : [["Configuration", nameOf(study, each)]];
  const keys = keysOf(all[0] as Rated).map(([name]) => name);
  const rows = all.map((each): Row => {
    const known = each.figures[metric];
    return {
      cells: [
        ...keysOf(each).map(([, value]) => span("strong", value)),
        flawOf(study, each) ?? resultOf(conclusion, each, group),
        ...metrics.map((name) => cellOf(study, name, each)),
        each.readings.length,
      ],
      colour: colours.get(each.setting) ?? "var(--line)",
      tone: chosen.includes(each) ? "valid" : violationIn(each) && "invalid",
      bar: known && { ...known, label: intervalOf(metric, each) },
      details: detailsOf(study, each, metrics),
    };
  });
  return {
    name: "configurations",
    columns: [...keys, "Result", ...numeric(...metrics.map(columnOf), "Runs")],
    rows,
    keyColumns: keys.length,
    bars: { after: keys.length + 1, line: study.limits[metric] },
  };
}

function columnOf(metric: string): string {
  return capital(["s", "ms"].includes(metricOf(metric).unit) ? subjectOf(metric) : headingOf(metric));
}

/** The metric of the answer comes first. Changes of leader are shown unasked if there were any. */
export function shownMetrics(study: Study, rated: readonly Rated[]): readonly string[] {
  return withLeaderChanges([mainMetric(study, rated) ?? [], study.metrics].flat()).filter((metric) =>
    rated.some(({ figures }) => (study.metrics.includes(metric) ? figures[metric] : figures[metric]?.value)),
  );
}

/** The metric that the answer is about. */
export function mainMetric(study: Study, all: readonly Rated[]): string | undefined {
  const changes = all.flatMap(changesOf);
  const [telling] = ["worse", "better", "undecided", "no worse"].flatMap((wanted) =>
    changes.filter(({ verdict }) => verdict === wanted),
  );
  return telling?.metric ?? leading(study, all);
}

/** What speaks against a configuration, whatever the others have measured. */
function flawOf(study: Study, own: Rated): Text {
  const { standing, incomplete, stored } = own;
  const reached = serverLimitIn(own);
  if (reached) return { ...span("invalid", SERVER_LIMITS[reached.kind]), path: stored?.report };
  if (violationIn(own)) return { ...span("invalid", "broke a guarantee"), path: stored?.report };
  if (incomplete === undefined && !isUnchecked(own) && standing !== "bad" && standing !== "doubtful")
    return undefined;
  const limited = Object.keys(study.limits);
  const broken = limited.filter((metric) => isBeyondLimit(study, metric, own));
  if (standing !== "bad" || broken.length === 0) return span("unknown", "undecided");
  const which = limited.length === 1 ? "" : ` on ${listed(broken.map(eventsOf))}`;
  return span("invalid", `breaks the ${broken.length > 1 ? "limits" : "limit"}${which}`);
}

function resultOf(conclusion: Conclusion, own: Rated, { all, chosen }: Group): Text {
  const { study, vacuous, outOfTime, confirmation } = conclusion;
  if (vacuous || outOfTime?.isUnrated || confirmation?.contradicted?.includes(own.network))
    return span("unknown", "undecided");
  const { goal } = study;
  const best = all.find(({ standing }) => standing === "best");
  if ("kept" in decide(study, all)) {
    if (isUnseen(study, own)) return span("unknown", "none seen");
    return own.keepsLimits ? span("valid", "within the limits") : span("unknown", "undecided");
  }
  if (goal === undefined || best === undefined) return againstBaseline(study, own, all);
  if (own.standing === "worse") return `worse${byHowMuch(goal, own, best)}`;
  if (chosen.includes(own)) return span("valid", "best");
  return label(own, all) === "undecided" ? span("unknown", "undecided") : "equivalent";
}

/** The ratio is that of the figures which the table shows. */
function byHowMuch(metric: string, own: Rated, best: Rated): string {
  const ratio = shownRatio(metric, own, best);
  const isExact = [own, best].every(({ lowerBounds }) => !lowerBounds?.includes(metric));
  return isExact && Number.isFinite(ratio) ? `: ${figure(ratio)}× the best` : "";
}

function againstBaseline(study: Study, own: Rated, all: readonly Rated[]): Text {
  const changes = changesOf(own);
  if (changes.length === 0) return span("muted", own === baselineOf(study, all) ? "baseline" : "measured");
  const [worse, better] = ["worse", "better"].map((wanted) =>
    listed(changes.filter(({ verdict }) => verdict === wanted).map(({ metric }) => headingOf(metric))),
  );
  const gain = better && span("valid", `better in ${better}`);
  if (worse) return [span("invalid", `worse in ${worse}`), gain && ["; ", gain]];
  return gain || (changes.some(isUndecided) ? span("unknown", "undecided") : span("valid", "not worse"));
}

function intervalOf(metric: string, own: Rated): string {
  const { low = 0, high = Infinity } = own.figures[metric] ?? {};
  // Equal values do not show how much another run may differ.
  const interval =
    low < high && high < Infinity ? ` (confidence interval ${figure(low)} to ${inUnit(metric, high)})` : "";
  return `${columnOf(metric)}: ${measure(metric, own)}${interval}`;
}

function detailsOf(study: Study, own: Rated, metrics: readonly string[]): Text[] {
  const flags = flagsOf(study.settings[own.setting] ?? {}).join(" ");
  return [
    own.reason && sentence(withShortNames(study, own.reason)),
    ...metrics.map((metric) => own.figures[metric] && intervalOf(metric, own)),
    flags && ["Settings: ", span("code", flags)],
  ].filter(Boolean);
}

export function confirmationTables({ study, confirmation }: Conclusion): Table[] {
  if (!confirmation?.rated.length) return [];
  const { place, rated } = confirmation;
  const metrics = shownMetrics(study, rated);
  const rows = rated.map((each) => ({
    cells: [
      { text: fullNameOf(study, each), path: each.readings[0]?.report },
      ...metrics.map((metric) => cellOf(study, metric, each)),
      each.readings.length,
    ],
  }));
  const title = `On ${place}, without simulated latency or loss`;
  const columns = ["Configuration", ...numeric(...metrics.map(columnOf), "Runs")];
  return [{ name: "configurations on real nodes", title, columns, rows }];
}

/** It has no rows if the workload has a single kind of operation. */
export function operationsSection({ study, rated }: Conclusion): Section {
  const names = rated.flatMap(({ figures }) => Object.keys(figures));
  const kinds = [...new Set(names.flatMap((name) => kindOf(name) ?? []))].sort();
  const general = study.metrics.filter((name) => metricOf(name).ofRequests && kindOf(name) === undefined);
  const rows = kinds.flatMap((kind) =>
    rated
      .filter(({ figures }) => general.some((metric) => figures[`${metric}.${kind}`]))
      .map((each): Text[] => [
        kind,
        fullNameOf(study, each),
        ...general.map((metric) => cellOf(study, `${metric}.${kind}`, each)),
      ]),
  );
  return {
    title: "By kind of operation",
    from: "markdown",
    columns: ["Operation", "Configuration", ...numeric(...general.map(columnOf))],
    rows: kinds.length > 1 ? rows : [],
  };
}

function cellOf(study: Study, metric: string, rated: Rated): Text {
  const known = rated.figures[metric];
  if (known === undefined) return span("muted", "no data");
  const limit = study.limits[metric];
  // Without its readings, a count is given in the unit of its limit.
  const beside = (): string =>
    `${measure(metric, { ...rated, readings: [] })} (limit ${withUnit(limit as number, metricOf(metric).unit)})`;
  return {
    text: limit === undefined ? measure(metric, rated) : beside(),
    look: isBeyondLimit(study, metric, rated) ? "invalid" : undefined,
    value: known.value,
  };
}

/** Every figure with its interval, unrounded. A figure that is only a lower bound has neither a value nor an upper end. */
export function csvRows({ study, rated, confirmation }: Conclusion): Field[][] {
  const metrics = [...new Set(rated.flatMap(({ figures }) => Object.keys(figures)))];
  const paths = differingPaths(study);
  const rowsOf = (all: readonly Rated[]): Field[][] =>
    all.map((each) => [
      each.setting,
      ...paths.map((path) => {
        const value = valuesOf(study, each.setting).get(path);
        return typeof value === "number" ? value : valueText(value);
      }),
      ...[each.network, each.plan.place ?? "simulated", label(each, all), each.readings.length],
      ...metrics.flatMap((metric) => {
        const { value, low, high } = each.figures[metric] ?? {};
        return each.lowerBounds?.includes(metric) ? [undefined, low, undefined] : [value, low, high];
      }),
    ]);
  const figures = metrics.flatMap((name) => [
    `${name} (${metricOf(name).unit})`,
    `${name} low`,
    `${name} high`,
  ]);
  return [
    ["configuration", ...paths, "network", "backend", "rating", "runs", ...figures],
    ...rowsOf(rated),
    ...rowsOf(confirmation?.rated ?? []),
  ];
}

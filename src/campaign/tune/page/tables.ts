/** The tables of a study's figures. */
import { isDeterministic } from "../../../registry.ts";
import { numeric, type Section, span, type Text } from "../../output/summary.ts";
import type { Conclusion } from "../conclusion.ts";
import { kindOf, metricOf } from "../metrics.ts";
import { networksOf } from "../networks.ts";
import { label, leading, type Rated, violationIn } from "../rating.ts";
import { figure, measure } from "../words.ts";
import { TONES } from "./figure.ts";

/** A longer table of operations is left to the page. */
const MOST_TERMINAL_ROWS = 16;

export function networkSection({ study, rated }: Conclusion, network: string): Section {
  const own = rated.filter((each) => each.network === network);
  const shown = study.metrics.filter((metric) => own.some(({ figures }) => figures[metric] !== undefined));
  const hasVerdicts = own.some(({ standing }) => standing !== "measured");
  const row = (each: Rated): Text[] => {
    const { setting, pareto, standing, reason } = each;
    const tone = TONES[standing];
    // The lines of a violation have its headline.
    const why = violationIn(each) ? { text: "broke a guarantee", path: each.stored?.report } : reason;
    const verdict = tone === "ok" ? "" : [span(tone, label(each, own)), "  ", why];
    return [
      { text: setting, detail: pareto ? "◆" : undefined },
      ...shown.map((metric) => cellOf(metric, each)),
      ...(hasVerdicts ? [verdict] : []),
    ];
  };
  const isUnshaped = own.every(({ plan }) => !isDeterministic(plan) && plan.regions === undefined);
  const { summary } = networksOf(study).find(({ name }) => name === network) ?? {};
  return {
    title: `Network ${network}: ${isUnshaped ? "the real network, without added latency" : summary}`,
    from: "terminal",
    columns: ["Configuration", ...numeric(...shown), ...(hasVerdicts ? ["Verdict"] : [])],
    rows: own.map(row),
  };
}

/** It has no rows if the workload has a single kind of operation. */
export function operationsSection({ study, rated, vacuous }: Conclusion): Section {
  const names = rated.flatMap(({ figures }) => Object.keys(figures));
  const kinds = [...new Set(names.flatMap((name) => kindOf(name) ?? []))].sort();
  const general = study.metrics.filter((name) => metricOf(name).ofRequests && kindOf(name) === undefined);
  const rows = kinds.flatMap((kind) =>
    rated
      .filter(({ figures }) => general.some((metric) => figures[`${metric}.${kind}`]))
      .map((each): Text[] => [
        kind,
        study.networks.length > 1 ? `${each.setting} (${each.network})` : each.setting,
        ...general.map((metric) => cellOf(`${metric}.${kind}`, each)),
      ]),
  );
  const isAboutLatency = vacuous === undefined && leading(study, rated)?.startsWith("latency") === true;
  return {
    title: "By kind of operation",
    from: isAboutLatency && rows.length <= MOST_TERMINAL_ROWS ? "terminal" : "page",
    columns: ["Operation", "Configuration", ...numeric(...general)],
    rows: kinds.length > 1 ? rows : [],
  };
}

function cellOf(metric: string, rated: Rated): Text {
  const known = rated.figures[metric];
  return known && { text: measure(metric, rated), detail: `[${figure(known.low)}..${figure(known.high)}]` };
}

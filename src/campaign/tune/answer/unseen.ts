/** What a study says of events that no run has shown. No number of runs proves that such an event never happens. */
import { sumOf } from "../../../../core/statistics.ts";
import { amount, counted, listed } from "../../../../reports/html/format.ts";
import { rateOfNothing } from "../../../metrics/statistics/paired.ts";
import { missedShare } from "../../../metrics/statistics/rare.ts";
import { metricOf } from "../../../metrics/table.ts";
import { unprovenLimits } from "../rating/limits.ts";
import type { Rated } from "../rating/rated.ts";
import type { Study } from "../study.ts";
import { eventsOf, figure } from "../words.ts";

/** "the runs showed no false elections in 122 s, which only rules out more than 109 an hour", by the weakest evidence. */
export function unseenInWords(study: Study, some: readonly Rated[]): string {
  const metrics = new Set(
    some.flatMap((each) => unprovenLimits(study, each).filter((metric) => each.figures[metric]?.value === 0)),
  );
  return `the runs showed ${listed([...metrics].map((metric) => evidenceOf(metric, some)))}`;
}

/** What a recommendation of these configurations must add if it rests on a limit of 0. It may be empty. */
export function zeroLimitClause(study: Study, some: readonly Rated[]): string {
  const limits = Object.fromEntries(Object.entries(study.limits).filter(([, limit]) => limit === 0));
  const strict = { ...study, limits };
  const isOpen = some.some((each) => unprovenLimits(strict, each).length > 0);
  return isOpen ? `; ${unseenInWords(strict, some)}` : "";
}

/** Whether the metric has left out the time of these configurations' faults. */
export function countsOnlyCalm(metric: string, some: readonly Rated[]): boolean {
  return metric.startsWith("false-") && some.some(({ faults }) => faults?.length);
}

function evidenceOf(metric: string, some: readonly Rated[]): string {
  const { unit } = metricOf(metric);
  const start = `no ${eventsOf(metric).replace(/^(longest|mean) /, "")} in`;
  const samples = some.map(({ readings }) => readings.flatMap((each) => each.samples[metric] ?? []));
  const exposure = Math.min(...samples.map((own) => sumOf(own.map((each) => each.exposure ?? 0))));
  const high = Math.max(...some.map(({ figures }) => figures[metric]?.high ?? Infinity));
  const most = figure(high);
  if (exposure > 0 && unit === "/h") {
    const isOfFaults = some.some(({ duringFaults }) => duringFaults?.includes(metric));
    const hours = isOfFaults ? rateOfNothing(1) / high : exposure;
    const time = hours < 1 ? `${figure(3_600 * hours)} s` : `${figure(hours)} h`;
    const when = isOfFaults ? " of faults" : countsOnlyCalm(metric, some) ? " without faults" : "";
    return `${start} ${time}${when}, which only rules out more than ${most} an hour`;
  }
  if (exposure > 0 && unit === "/M")
    return `${start} ${amount(Math.round(1e6 * exposure))} events, which only rules out more than ${most} per million`;
  const runs = Math.min(...samples.map(({ length }) => length));
  return `${start} ${counted(runs, "run")}, which only rules out that over ${figure(100 * missedShare(runs))}% of all runs have any`;
}

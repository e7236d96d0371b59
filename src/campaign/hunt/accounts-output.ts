/** A hunt's accounts for its readers, whether the hunt ran alone or in a suite. */
import { amount, lasting } from "../../../reports/html/format.ts";
import { numeric, type Section, span, type Text } from "../output/summary.ts";
import { type Accounts, EXPLORING, RERUNS, runsIn, totalOf } from "./accounts.ts";

const TITLES: ReadonlyMap<string, string> = new Map([
  ["random", "Random faults under random load"],
  ["listed-scripts", "Scripts of well-known failures"],
  ["drawn-scripts", "Random sequences of targeted faults"],
  ["stalls", "Scripts that stall one thread"],
  [EXPLORING, "One fault or race at each call"],
  ["aiming", "Targeted faults on real nodes"],
  ["commits", "Slow commits under busy load"],
  ["failovers", "Outages that force a failover"],
  ["zones", "Partitions that cut off a zone"],
  ["clocks", "Outages that outlast a timer or lease"],
  ["watches", "Faults that break a watch"],
  ["failures", "Plans that failed in earlier hunts"],
  ["unrecorded", "Runs of a suite that was killed"],
  [RERUNS, "Reruns of a failure on a fresh cluster"],
]);

export function titleOfStrategy(strategy: string): string {
  return TITLES.get(strategy) ?? strategy;
}

/** The table of the strategies, the busiest first. Columns that would have only zeros are left out. */
export function strategySection({ strategies, otherCpuSeconds }: Accounts): Section {
  const ids = strategies.flatMap(({ foundFirst }) => foundFirst);
  const total = { ...totalOf(strategies), findings: ids, foundFirst: ids };
  const figure = (value: number): Text => ({ text: amount(value), value });
  const isShared = strategies.some(({ findings, foundFirst }) => findings.length > foundFirst.length);
  const figuresOf = ({
    runs,
    cpuSeconds = 0,
    findings,
    foundFirst,
  }: Omit<(typeof strategies)[number], "strategy">): Record<string, Text> => ({
    Runs: figure(runsIn({ runs })),
    ...(total.runs.unknown + total.runs.broken > 0 && {
      "Without a verdict": figure(runs.unknown + runs.broken),
    }),
    ...(total.runs.invalid > 0 && { Failed: figure(runs.invalid) }),
    ...(total.cpuSeconds !== undefined && {
      "CPU time": { text: lasting(cpuSeconds * 1e9), value: cpuSeconds },
    }),
    Findings: span(findings.length > 0 ? "invalid" : undefined, findings.length),
    ...(isShared && { "Found first": figure(foundFirst.length) }),
  });
  const rows = strategies
    .toSorted((a, b) => runsIn(b) - runsIn(a))
    .map((each) => [titleOfStrategy(each.strategy), ...Object.values(figuresOf(each))]);
  return {
    title: "Strategies",
    from: "markdown",
    notes: total.cpuSeconds ? [span("muted", noteOnCpu(total.cpuSeconds, otherCpuSeconds))] : [],
    columns: ["How the runs were chosen", ...numeric(...Object.keys(figuresOf(total)))],
    rows: rows.length > 1 ? [...rows, [span("strong", "Total"), ...Object.values(figuresOf(total))]] : rows,
  };
}

function noteOnCpu(ofRuns: number, other: number | undefined): string {
  return other === undefined
    ? "CPU time covers only the runs, without starting, compiling and shrinking."
    : `The hunt used ${lasting((ofRuns + other) * 1e9)} of CPU time in all. Beside the runs, ${lasting(other * 1e9)} went to starting, compiling, garbage collection and shrinking.`;
}

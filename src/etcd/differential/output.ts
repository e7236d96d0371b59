/** The summary of a comparison of two versions. */

import { mergeScopes, type Scope } from "../../../core/scope.ts";
import { counted } from "../../../reports/html/format.ts";
import { shortened } from "../../../reports/html/html.ts";
import { numeric, type Section, type Span, type Summary, span } from "../../campaign/output/summary.ts";
import type { Version, VersionComparison } from "./comparison.ts";
import { AREAS, type Area, type Difference } from "./difference.ts";
import type { Figures, Measurement } from "./performance.ts";

const TITLES: { readonly [area in Area]: string } = {
  responses: "Responses",
  errors: "Errors",
  permissions: "Permissions",
  tls: "TLS",
};
const PERFORMANCE_COLUMNS = [
  "request",
  ...numeric("clients", "old req/s", "new req/s", "old p50/p99 ms", "new p50/p99 ms"),
  "",
];
const PERFORMANCE_NOTE =
  "One node each, measured in turns by one client process, which may be the limit. In brackets: the slowest and the fastest of six rounds.";

const WIDTH = 200;
const TONES = { same: "valid", different: "invalid", unknown: "unknown" } as const;

export function summaryOfVersions(comparison: VersionComparison): Summary {
  const { old, new: next, backend, seed, differences, performance } = comparison;
  const areas = AREAS.map((area): Section => {
    const found = differences.filter((difference) => difference.area === area);
    const rows = found.flatMap((one) =>
      (["old", "new"] as const).map((side) => [brief(requestOf(one)), side, brief(one[side])]),
    );
    return { title: TITLES[area], from: "terminal", columns: ["", "", ""], rows, isGrouped: true };
  });
  const speed: Section = {
    title: "Latency and throughput",
    from: "terminal",
    columns: PERFORMANCE_COLUMNS,
    rows: performance.map(rowOf),
    notes: [span("muted", PERFORMANCE_NOTE)],
  };
  return {
    title: `${old.name} and ${next.name}`,
    subject: "compat",
    verdict: TONES[verdictOf(comparison)],
    label: verdictOf(comparison),
    headline: headlineOf(comparison),
    facts: [
      ["old: ", span("code", nameOf(old))],
      ["new: ", span("code", nameOf(next))],
      span(
        "muted",
        `Backend ${backend}, seed ${seed}. Of a response, only the fields that differ are shown.`,
      ),
    ],
    sections: performance.length > 0 ? [...areas, speed] : areas,
    scope: scopeOfVersions(comparison),
  };
}

export function verdictOf({ differences, notCompared }: VersionComparison): "same" | "different" | "unknown" {
  if (differences.length > 0) return "different";
  return notCompared.length > 0 ? "unknown" : "same";
}

function headlineOf({ differences, compared, notCompared }: VersionComparison): string {
  const found = differences.length === 0 ? "no difference" : counted(differences.length, "difference");
  const open = notCompared.length === 0 ? "" : `; ${notCompared.length} not compared`;
  return `${found} in ${counted(compared.cases, "case")} and ${counted(compared.randomRequests, "random request")}${open}`;
}

function scopeOfVersions({ compared, notCompared, performance }: VersionComparison): Scope {
  const skipped = (what: string, count: number, remedy: string) =>
    count > 0 ? [] : [{ what, why: "switched off", remedy }];
  return mergeScopes([
    {
      checked: [
        { kind: "case", what: "fixed request", count: compared.cases },
        { kind: "case", what: "random request", count: compared.randomRequests },
        { kind: "case", what: "measurement", count: performance.length },
      ],
      notCompared: notCompared.map(({ request, reason }) => ({ what: request, why: reason })),
      notTried: [
        ...skipped("random requests", compared.randomRequests, "--trials"),
        ...skipped("latency and throughput", performance.length, "--duration"),
      ],
    },
  ]);
}

/** The page has all of a long text. */
function brief(text: string): Span {
  return { text: shortened(text, WIDTH), detail: text.length > WIDTH ? text : undefined };
}

function nameOf({ name, version }: Version): string {
  return `${name} (reports ${version})`;
}

function requestOf({ request, random }: Difference): string {
  if (random === undefined) return request;
  return `random ${request}, ${counted(random.times, "time")}; with seed ${random.seed}: ${random.example}`;
}

function rowOf({ request, concurrency, old, new: next, change }: Measurement): string[] {
  const rate = ({ perSecond: { median, low, high } }: Figures): string =>
    `${Math.round(median)} [${Math.round(low)}..${Math.round(high)}]`;
  const latency = ({ p50Ms, p99Ms }: Figures): string => `${p50Ms.toFixed(2)} / ${p99Ms.toFixed(1)}`;
  return [request, String(concurrency), rate(old), rate(next), latency(old), latency(next), change ?? ""];
}

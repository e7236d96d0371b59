/** Collects the findings of a store, and follows those of a suite over its nights. */
import { groupBy } from "../../core/history/group.ts";
import { counted, minute } from "../../reports/html/format.ts";
import type { FindingRow, SeriesFindings, Square, StoreFindings } from "../../reports/serve/findings.ts";
import { toneOfFinding } from "../campaign/output/finding.ts";
import { SUITES } from "../campaign/suite/output.ts";
import { findingsIn, type SuiteSummary } from "../campaign/suite/summary.ts";
import type { TrackedFinding } from "../findings/finding.ts";
import { commitsOf, LABELS, labelOf } from "../findings/words.ts";
import { commitName } from "../store/commit.ts";
import { address, campaignAddress, linksOf } from "./addresses.ts";
import { type Night, suitesIn } from "./nights.ts";
import { openFindings } from "./open-findings.ts";

interface LinkedNight {
  readonly summary: SuiteSummary;
  readonly page: string;
  /** By their ids, or by their signatures if they have none. */
  readonly findings: ReadonlyMap<string, TrackedFinding & { readonly link: string | undefined }>;
}

export function findingsOf(store: string): StoreFindings {
  const suites = suitesIn(store);
  const { rows, caveats } = openFindings(store, suites);
  return {
    series: suites.flatMap(({ name, series: [main = []] }) => findingsOverNights(store, name, main) ?? []),
    others: rows,
    caveats: [...suites.flatMap((suite) => suite.caveats), ...caveats],
  };
}

/** `series` has its newest night first. Undefined if it is empty. */
export function findingsOverNights(
  store: string,
  suite: string,
  series: readonly Night[],
): SeriesFindings | undefined {
  const nights = series.map((night) => withLinks(store, night));
  const [last] = nights;
  if (last === undefined) return undefined;
  return {
    suite: { text: suite, href: address(SUITES.folder, suite, "") },
    overrides: last.summary.overrides ?? [],
    state: last.summary.state,
    headline: `${SUITES.describe(last.summary).headline}`,
    night: { text: `Latest night, ${nameOf(last.summary)}`, href: last.page },
    rows: rowsOf(nights),
  };
}

function withLinks(store: string, { directory: { path }, outcome }: Night): LinkedNight {
  const findings = findingsIn(outcome).map((finding) => {
    const run = finding.shrunk ?? finding.stored;
    const link = run && linksOf(store, path)(run.report);
    return [finding.id || finding.signature, { ...finding, link }] as const;
  });
  return { summary: outcome, page: campaignAddress(store, path), findings: new Map(findings) };
}

/** What fails comes first. */
function rowsOf(nights: readonly LinkedNight[]): FindingRow[] {
  const all = groupBy(
    nights.flatMap(({ findings }) => [...findings]),
    ([key]) => key,
  );
  const rows = [...all].map(([key, same]) => {
    const [[, latest]] = same;
    const isCurrent = nights[0]?.findings.has(key) || latest.state === "gone";
    const now = isCurrent ? latest : { ...latest, state: "unconfirmed" as const };
    return {
      id: now.id,
      label: labelOf(now),
      tone: toneOfFinding(now),
      headline: now.headline,
      report: same.find(([, each]) => each.link)?.[1].link,
      remarks: [now.signature, now.accepted ? `accepted: ${now.accepted}` : "", commitsOf(now)],
      since: minute(now.seen.first),
      seen: nights.toReversed().map((night) => squareOf(night, key)),
    };
  });
  return rows.sort((a, b) => LABELS.indexOf(a.label) - LABELS.indexOf(b.label));
}

function squareOf({ summary, page, findings }: LinkedNight, key: string): Square {
  const finding = findings.get(key);
  const label = finding && labelOf(finding);
  const runs = finding?.trials ? ` in ${counted(finding.trials, "run")}` : "";
  return {
    title: `${nameOf(summary)}: ${label ?? "not seen"}${runs}`,
    href: finding?.link ?? page,
    label,
    tone: finding && toneOfFinding(finding),
  };
}

function nameOf({ started, commit }: SuiteSummary): string {
  return `${minute(started)}${commit ? `, ${commitName(commit)}` : ""}`;
}

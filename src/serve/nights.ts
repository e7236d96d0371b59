/** The recent nights of the suites in a store. */
import { groupBy } from "../../core/history/group.ts";
import type { Caveat } from "../../reports/serve/findings.ts";
import { MOST_READ } from "../campaign/suite/night.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "../campaign/suite/output.ts";
import { NIGHTS } from "../campaign/suite/suite.ts";
import type { SuiteSummary } from "../campaign/suite/summary.ts";
import { problemOfNight } from "../campaign/suite/unreadable.ts";
import { campaignsBelow } from "../reopen/campaigns.ts";
import { type Kept, keptIn, namesBelow } from "../store/campaign-files.ts";
import { campaignAddress } from "./addresses.ts";

export type Night = Kept<SuiteSummary> & { readonly outcome: SuiteSummary };

/** Each list of nights has the newest first. */
export interface SuiteNights {
  readonly name: string;
  readonly all: readonly Kept<SuiteSummary>[];
  /** The finished nights that had the same flags. The main series comes first. */
  readonly series: readonly (readonly Night[])[];
  /** What the latest night of the main series does not tell. */
  readonly caveats: readonly Caveat[];
}

export function suitesIn(store: string): SuiteNights[] {
  return namesBelow(store, SUITES.folder).map((name) => nightsOf(store, name));
}

export function nightsOf(store: string, name: string): SuiteNights {
  const all = keptIn(SUITES, campaignsBelow(store, SUITES.folder, name), MOST_READ);
  const finished = all.filter((night): night is Night => night.outcome !== undefined);
  const series = byFlags(finished).map((nights) => nights.slice(0, NIGHTS));
  const unreadable = all
    .flatMap(({ directory }) => problemOfNight(directory) ?? [])
    .map((problem) => [`A night is unreadable: ${problem}`]);
  const later = all.slice(0, 1).filter((night) => night !== series[0]?.[0] && night.problem === undefined);
  const uncounted = later.map((night) => [
    "The ",
    { text: "latest night", href: campaignAddress(store, night.directory.path) },
    ` of ${name} ${whyUncounted(night)}.`,
  ]);
  return { name, all, series, caveats: [...uncounted, ...unreadable] };
}

/** The nights without flags come first, and then the longest series, so that an experiment does not hide the usual nights. */
function byFlags(nights: readonly Night[]): readonly (readonly Night[])[] {
  // A night whose flags are unknown counts as having those of the first night whose flags are known.
  const first = nights.findLast(({ outcome }) => outcome.overrides)?.outcome.overrides ?? [];
  return [...groupBy(nights.toReversed(), ({ outcome }) => (outcome.overrides ?? first).join(" "))]
    .sort(([a, as], [b, bs]) => Number(a !== "") - Number(b !== "") || bs.length - as.length)
    .map(([, series]) => series.toReversed());
}

function whyUncounted({ directory, outcome }: Kept<SuiteSummary>): string {
  if (outcome === undefined)
    return directory.has(INTERRUPTED_NIGHTS.file) ? "was interrupted" : "is running, or was interrupted";
  return `was ${outcome.state}, but counts separately because it ran with ${outcome.overrides?.join(" ") || "other settings"}`;
}

/** The kinds of campaign that a store holds, and how the outcome of each becomes a page. */
import { lstatSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { unlessThrown } from "../../core/attempt.ts";
import { counted } from "../../reports/html/format.ts";
import { COMPARISONS, summaryOfOutcome } from "../against/outcome.ts";
import { EXPLORATIONS } from "../campaign/explore/campaign.ts";
import { summaryOfExploration } from "../campaign/explore/output.ts";
import { HUNTS } from "../campaign/hunt/output.ts";
import { pageOfHunt } from "../campaign/hunt/page.ts";
import type { Listing } from "../campaign/output/files.ts";
import { storeOf } from "../campaign/output/redraw.ts";
import type { Summary } from "../campaign/output/summary.ts";
import { pageOfStoredNight } from "../campaign/suite/night.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "../campaign/suite/output.ts";
import { findingsIn } from "../campaign/suite/summary.ts";
import { TUNINGS } from "../campaign/tune/output.ts";
import { pageOfTuning } from "../campaign/tune/page/page.ts";
import { headlineOf } from "../compare/headline.ts";
import type { TrackedFinding } from "../findings/finding.ts";
import type { Project } from "../project/config.ts";
import { CampaignFiles, type JsonFile } from "../store/campaign-files.ts";
import { NOUNS } from "../store/campaign-names.ts";
import { begun } from "../store/run-list.ts";

export interface Kind<Stored = object> extends Listing<Stored> {
  summarize(outcome: Stored, directory: string, project: Project): Summary | Promise<Summary>;
  findings(outcome: Stored): readonly TrackedFinding[];
  /** The reports of runs that belong to no finding, each with the name of its test or configuration. */
  reports?(outcome: Stored): readonly (readonly [report: string | undefined, name: string])[];
}

const kind = <Stored extends object>(own: Kind<Stored>): Kind => own;

export const KINDS: readonly Kind[] = [
  ...[SUITES, INTERRUPTED_NIGHTS].map((listing) =>
    kind({
      ...listing,
      summarize: (night, directory) =>
        pageOfStoredNight(night, directory, campaignsBelow(dirname(resolve(directory)))),
      findings: findingsIn,
      reports: ({ cells }) => cells.map(({ report, id }) => [report, id]),
    }),
  ),
  kind({
    ...TUNINGS,
    summarize: (conclusion, _, project) => pageOfTuning(conclusion, project),
    findings: () => [],
    reports: ({ rated, confirmation }) =>
      [...rated, ...(confirmation?.rated ?? [])].flatMap(({ readings, setting }) =>
        readings.map(({ report }) => [report, setting] as const),
      ),
  }),
  kind({
    ...COMPARISONS,
    describe: (outcome) => ({
      started: outcome.started,
      commit: outcome.commits.b,
      verdict: outcome.state,
      headline: headlineOf(outcome),
      extent: `against ${outcome.a}`,
    }),
    summarize: (outcome) => summaryOfOutcome(outcome),
    findings: ({ tracked, undecided }) => [...tracked, ...undecided],
  }),
  kind({
    ...HUNTS,
    summarize: (hunt, directory) => pageOfHunt(hunt, storeOf(directory)),
    findings: ({ findings, earlier }) => [...findings, ...earlier],
  }),
  kind({
    ...EXPLORATIONS,
    describe: (outcome) => ({
      verdict: outcome.validity,
      headline: summaryOfExploration(outcome).headline,
      findings: [...outcome.findings, ...outcome.earlier],
      extent: counted(outcome.coverage.cases, "case"),
    }),
    summarize(outcome, directory) {
      // Only the name of its directory says when an exploration started.
      const time = begun(basename(directory));
      return { ...summaryOfExploration(outcome), ...(time && { started: `${time.replace(" ", "T")}Z` }) };
    },
    findings: ({ findings, earlier }) => [...findings, ...earlier],
  }),
];

/** Undefined if the campaign in `directory` has not ended, or if its outcome cannot be read. */
export function openCampaign(directory: string): { kind: Kind; outcome: object } | undefined {
  const files = new CachedFiles(directory);
  // A night that was resumed still has what it wrote when it was interrupted, so only the first file counts.
  const present = kindsAt(directory).filter(({ file }) => files.has(file));
  for (const kind of present.filter(({ file }) => file === present[0]?.file)) {
    const outcome = files.outcome(kind);
    if (outcome !== undefined) return { kind, outcome };
  }
  return undefined;
}

/** Why the outcome in `directory` cannot be read. Undefined if there is no outcome. */
export function problemOfCampaign(directory: string): string | undefined {
  return kindsAt(directory).flatMap((kind) => new CampaignFiles(directory).problemWith(kind) ?? [])[0];
}

/** A directory outside the folders of a store can be of any kind. */
function kindsAt(directory: string): readonly Kind[] {
  const folder = basename(resolve(directory, "../.."));
  return NOUNS.has(folder) ? KINDS.filter((kind) => kind.folder === folder) : KINDS;
}

/** The directories at these names below `root`, newest first. */
export function campaignsBelow(root: string, ...names: readonly string[]): CampaignFiles[] {
  return CampaignFiles.below(root, ...names).map(({ path }) => new CachedFiles(path));
}

/** The cache is emptied when its files have more bytes than this. */
const MOST_CACHED = 100e6;
const cache = { bytes: 0, outcomes: new Map<string, { schema: unknown; outcome: unknown }>() };

/** The page of each night shows the nights before it, so the same outcomes are wanted again and again. */
class CachedFiles extends CampaignFiles {
  override outcome<T>(stored: JsonFile<T>): T | undefined {
    const file = resolve(this.path, stored.file);
    const stats = unlessThrown(() => lstatSync(file));
    if (stats === undefined) return undefined;
    const key = [file, stats.ino, stats.ctimeMs, stats.size].join(" ");
    const known = cache.outcomes.get(key);
    if (known?.schema === stored.schema) return known.outcome as T | undefined;
    if (cache.bytes > MOST_CACHED) Object.assign(cache, { bytes: 0, outcomes: new Map() });
    const outcome = super.outcome(stored);
    cache.bytes += stats.size;
    cache.outcomes.set(key, { schema: stored.schema, outcome });
    return outcome;
  }
}

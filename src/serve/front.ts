/** Collects what `serve` opens with. */
import { emptyPage } from "../../reports/serve/campaigns.ts";
import {
  type CampaignRow,
  type Front,
  frontWithNight,
  frontWithoutNight,
} from "../../reports/serve/front.ts";
import { servedDocument } from "../../reports/serve/layout.ts";
import { SUITES } from "../campaign/suite/output.ts";
import type { Project } from "../project/config.ts";
import { campaignsBelow, KINDS } from "../reopen/campaigns.ts";
import { quote } from "../run/repeat-line.ts";
import { keptIn, namesBelow } from "../store/campaign-files.ts";
import { NOUNS } from "../store/campaign-names.ts";
import { begun, type RunList } from "../store/run-list.ts";
import { campaignAddress } from "./addresses.ts";
import { campaignDocument } from "./campaigns.ts";
import { suitesIn } from "./nights.ts";
import { openFindings } from "./open-findings.ts";
import { searchRuns } from "./runs.ts";

const RUNS_BELOW_NIGHT = 5;

/** It shows the latest night of the suite `wanted`, or else of the suite that ran last. */
export async function frontDocument(runs: RunList, project: Project, wanted?: string): Promise<string> {
  const { store } = runs;
  const suites = suitesIn(store);
  const nights = suites.flatMap(({ name, series }) => (series[0]?.[0] ? { name, ...series[0][0] } : []));
  const [latest] = nights.toSorted((a, b) => b.outcome.started.localeCompare(a.outcome.started));
  const shown = nights.find(({ name }) => name === wanted) ?? latest;
  const open = openFindings(store, suites);
  const front: Front = {
    suites: nights.map(({ name, outcome }) => ({
      text: name,
      href: `/?${new URLSearchParams({ suite: name })}`,
      state: outcome.state,
      isCurrent: name === shown?.name,
    })),
    caveats: [...suites.flatMap(({ caveats }) => caveats), ...open.caveats],
    findings: open.rows,
    campaigns: latestCampaigns(store),
    runs: await searchRuns(runs, project, {}, 1, shown && RUNS_BELOW_NIGHT),
  };
  if (shown !== undefined) {
    const { path } = shown.directory;
    const page = await campaignDocument(store, path, project, (night) => frontWithNight(front, night));
    if (page === undefined) throw new Error(`the night ${path} cannot be drawn`);
    return page;
  }
  const isEmpty = [front.caveats, front.findings, front.campaigns, front.runs.rows].every(
    ({ length }) => length === 0,
  );
  return servedDocument(isEmpty ? emptyPage("runs", quote(store)) : frontWithoutNight(front));
}

function latestCampaigns(store: string): CampaignRow[] {
  const rows = KINDS.filter(({ folder }) => folder !== SUITES.folder).flatMap((kind) =>
    namesBelow(store, kind.folder).flatMap((name) =>
      keptIn(kind, campaignsBelow(store, kind.folder, name), 1).map(({ directory, outcome, problem }) => {
        const described = outcome && kind.describe(outcome);
        return {
          text: `${NOUNS.get(kind.folder)} ${name}`,
          href: outcome && campaignAddress(store, directory.path),
          state: described ? described.verdict : problem ? "unreadable" : "unfinished",
          headline: described?.headline ?? problem ?? "under way or interrupted",
          began: begun(directory.name),
        };
      }),
    ),
  );
  return rows.sort((a, b) => b.began.localeCompare(a.began));
}

/** Names a run by its test or its study. A run does not record who made it, but a campaign records its runs. */
import { join } from "node:path";
import { z } from "zod";
import { unlessThrown } from "../../core/attempt.ts";
import type { Link } from "../../reports/html/frame.ts";
import { openCampaign } from "../reopen/campaigns.ts";
import { CampaignFiles, NOUNS, namesBelow, TRIALS } from "../store/campaign-files.ts";
import { namesOfRun, REPORT } from "../store/night-reports.ts";
import { readPart } from "../store/run-files.ts";
import { begun, type ListedRun } from "../store/run-list.ts";
import { campaignAddress } from "./addresses.ts";

export type NameOf = (run: ListedRun) => { readonly title: string; readonly campaign: Link | undefined };

/** Campaigns of one subject may overlap, so a run is looked up in this many of those that began before it. */
const OVERLAPPING = 4;

const WithRun = z.object({ run: z.string().optional() });
const TrialRuns = WithRun.extend({
  cell: z.string(),
  retried: WithRun.optional(),
  failures: z.array(WithRun).default([]),
});

/** The function reads each campaign at most once, so it serves one request. */
export function runNames(store: string): NameOf {
  const subjects = [...NOUNS].flatMap(([folder, noun]) =>
    namesBelow(store, folder).map((subject) => ({
      text: `${noun} ${subject}`,
      all: CampaignFiles.below(store, folder, subject).map(({ path, name }) => ({
        path,
        began: begun(name),
      })),
    })),
  );
  const known = new Map<string, ReadonlyMap<string, string>>();
  return ({ workload, name, original }) => {
    const [time, suffix] = [begun(name), original === undefined ? "" : " (shrunk)"];
    for (const { text, all } of subjects)
      for (const { path } of all.filter(({ began }) => began <= time).slice(0, OVERLAPPING)) {
        const titles = known.get(path) ?? titlesIn(path);
        known.set(path, titles);
        const title = titles.get(original ?? "") ?? titles.get(`${workload}/${name}`);
        if (title !== undefined)
          return {
            title: (title || workload) + suffix,
            campaign: { text, href: campaignAddress(store, path) },
          };
      }
    return { title: workload + suffix, campaign: undefined };
  };
}

/** The test or configuration of each run of a campaign, by the run's path in the store; "" if it has neither. */
function titlesIn(directory: string): ReadonlyMap<string, string> {
  const campaign = openCampaign(directory);
  const ofFindings = (campaign?.kind.findings(campaign.outcome) ?? [])
    .flatMap((each) => [each, ...(each.onRealBackends ?? [])])
    .flatMap(({ stored, shrunk, cells = [] }) =>
      [stored, shrunk].map((run) => [run?.report, (cells.length === 1 && cells[0]) || ""] as const),
    );
  const all = [...ofFindings, ...(campaign?.kind.reports?.(campaign.outcome) ?? []), ...ofTrials(directory)];
  return new Map(all.flatMap(([report, title]) => (report ? [[namesOfRun(report).join("/"), title]] : [])));
}

/** A night has its trials before it has a summary. Few of them were stored, and only those are parsed. */
function ofTrials(directory: string): (readonly [report: string | undefined, test: string])[] {
  const text = unlessThrown(() => readPart(join(directory, TRIALS), 0, Infinity)?.toString()) ?? "";
  return text
    .split("\n")
    .filter((line) => line.includes('"run":'))
    .flatMap((line) => unlessThrown(() => TrialRuns.parse(JSON.parse(line))) ?? [])
    .flatMap((trial) =>
      [trial, trial.retried, ...trial.failures].map(
        (each) => [each?.run && join(each.run, REPORT), trial.cell] as const,
      ),
    );
}

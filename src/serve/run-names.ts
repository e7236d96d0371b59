/** Names a run on every page of the server. The run records its campaign, and that campaign knows the run's test. */
import { join } from "node:path";
import { z } from "zod";
import { unlessThrown } from "../../core/attempt.ts";
import type { RunRow } from "../../reports/serve/runs.ts";
import { openCampaign } from "../reopen/campaigns.ts";
import { TRIALS } from "../store/campaign-files.ts";
import { campaignName } from "../store/campaign-names.ts";
import { namesOfRun, REPORT } from "../store/night-reports.ts";
import { RunDirectory } from "../store/run-directory.ts";
import { readPart } from "../store/run-files.ts";
import { begun, type ListedRun } from "../store/run-list.ts";
import { folderBelow } from "../store/stored-page.ts";
import { address, campaignAddress } from "./addresses.ts";

const WithRun = z.object({ run: z.string().optional() });
const TrialRuns = WithRun.extend({
  cell: z.string(),
  retried: WithRun.optional(),
  failures: z.array(WithRun).default([]),
});

/** The function reads each campaign at most once, so it serves one request. */
export function runRows(store: string): (run: ListedRun) => RunRow {
  const known = new Map<string, Members>();
  return (run) => {
    const { workload, name, original } = run;
    const path = `${workload}/${name}`;
    const { campaign, scenario } = RunDirectory.find(join(store, path))?.context() ?? {};
    const directory = campaign && folderBelow(store, ...campaign.split("/"));
    const members = directory ? known.getOrInsertComputed(directory, membersOf) : undefined;
    const test = members?.tests.get(original ?? "") ?? members?.tests.get(path);
    return {
      ...run,
      path,
      title: (test ?? scenario?.name ?? workload) + (original === undefined ? "" : " (shrunk)"),
      campaign: directory
        ? { text: campaignName(campaign), href: campaignAddress(store, directory) }
        : undefined,
      findings: run.state === "invalid" ? (members?.findingsOf(path, test) ?? []) : [],
      href: address("runs", workload, name, ""),
      began: begun(name),
    };
  };
}

/** What a campaign knows of its runs, each by its path in the store. */
interface Members {
  /** The test or the configuration. */
  readonly tests: ReadonlyMap<string, string>;
  /** The ids of the findings that a failing run shows. */
  findingsOf(path: string, test: string | undefined): readonly string[];
}

function membersOf(directory: string): Members {
  const campaign = openCampaign(directory);
  const pathOf = (report: string): string => namesOfRun(report).join("/");
  const findings = (campaign?.kind.findings(campaign.outcome) ?? [])
    .flatMap((each) => [each, ...(each.onRealBackends ?? [])])
    .map(({ id, stored, shrunk, cells = [] }) => ({
      id,
      cells,
      runs: [stored, shrunk].flatMap((run) => (run ? pathOf(run.report) : [])),
    }));
  const named = [...(campaign?.kind.reports?.(campaign.outcome) ?? []), ...ofTrials(directory)];
  return {
    tests: new Map([
      ...findings.flatMap(({ runs, cells: [test, other] }) =>
        test && !other ? runs.map((run) => [run, test] as const) : [],
      ),
      ...named.flatMap(([report, test]) => (report ? [[pathOf(report), test] as const] : [])),
    ]),
    findingsOf(path, test = "") {
      // If a test has several findings, only their own runs are known to show them.
      const ofTest = findings.filter(({ cells }) => cells.includes(test));
      const shown = ofTest.length === 1 ? ofTest : findings.filter(({ runs }) => runs.includes(path));
      return shown.flatMap(({ id }) => id || []);
    },
  };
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

/** Where the stored campaigns have seen their findings, and in which runs. */
import { z } from "zod";
import { CampaignFiles, namesBelow } from "../store/campaign-files.ts";
import { INTERRUPTED_NIGHTS, SUITES } from "./suite/output.ts";

const Run = z.object({ report: z.string() }).optional();
const Listed = z.array(z.object({ id: z.string().optional(), shrunk: Run, stored: Run })).default([]);
/** What the outcomes of all campaigns have in common. */
const Outcome = z.object({ findings: Listed, earlier: Listed, tracked: Listed });
const SHELVES = [
  SUITES,
  INTERRUPTED_NIGHTS,
  ...["hunts", "explorations"].map((folder) => ({ folder, file: SUITES.file })),
];

/** A finding in the outcome of one campaign. */
export interface Mention {
  readonly id: string | undefined;
  readonly directory: CampaignFiles;
  /** The reports of a trial that showed the finding and of its shrunk run, by the paths that the campaign printed. */
  readonly stored: string | undefined;
  readonly shrunk: string | undefined;
}

/** The newest comes first. Of each suite and each system, only the `most` recent campaigns are read. */
export function mentionsIn(store: string, most = Number.POSITIVE_INFINITY): Mention[] {
  const all = SHELVES.flatMap(({ folder, file }) =>
    namesBelow(store, folder)
      .flatMap((subject) => CampaignFiles.below(store, folder, subject).slice(0, most))
      .flatMap((directory) =>
        Object.values(directory.outcome({ folder, file, parse: Outcome.parse }) ?? {})
          .flat()
          .map(({ id, stored, shrunk }) => ({
            id,
            directory,
            stored: stored?.report,
            shrunk: shrunk?.report,
          })),
      ),
  );
  return all.sort(({ directory: a }, { directory: b }) => Number(a.name < b.name) - Number(a.name > b.name));
}

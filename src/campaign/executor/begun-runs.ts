/**
 * The real runs that a campaign has begun, in its file `begun.jsonl`. A real run cannot be repeated. So if the campaign
 * is killed, `--resume` or the next night checks its histories, and one with a violation stands for its trial.
 */
import { basename, dirname, join } from "node:path";
import { z } from "zod";
import { unlessDiskFull } from "../../../cluster/full-disk.ts";
import { namesBelow } from "../../store/campaign-files.ts";
import { LineLog } from "../../store/line-log.ts";
import { RunDirectory } from "../../store/run-directory.ts";
import { irregularFile } from "../../store/run-files.ts";
import { parseJson, parseStored, storedText } from "../../store/stored-json.ts";
import type { Session } from "../session.ts";
import { verdictOfAbandoned } from "./abandoned-run.ts";

const FILE = "begun.jsonl";
const Entry = z.object({ key: z.string(), workload: z.string(), name: z.string() });

export interface BegunRun {
  /** Identifies the run's trial, also after the campaign is resumed. */
  readonly key: string;
  readonly path: string;
}

export class BegunRuns {
  /** The runs of earlier processes that have a violation. */
  readonly failed: BegunRun[] = [];
  readonly #log: LineLog;

  private constructor(campaign: string) {
    this.#log = new LineLog(join(campaign, FILE));
  }

  /** Checks the runs of the campaign in this directory that have no verdict. Rejects with UsageError. */
  static async open(campaign: string, session: Session): Promise<BegunRuns> {
    const runs = new BegunRuns(campaign);
    // A campaign may be resumed with another store than the one that holds its directory.
    const stores = [session.store, join(campaign, "../.."), join(campaign, "../../..")];
    const entries = runs.#log.read((line, source) => parseStored(Entry, parseJson(line, source), source));
    for (const { key, workload, name } of entries) {
      const store = stores.find((each) => namesBelow(each, workload).includes(name));
      const directory = store === undefined ? undefined : RunDirectory.find(join(store, workload, name));
      if (directory === undefined || irregularFile(directory.path) !== undefined) continue;
      if ((await verdictOfAbandoned(directory, session)) === "invalid")
        runs.failed.push({ key, path: directory.path });
    }
    return runs;
  }

  add({ key, path }: BegunRun): void {
    const entry = { key, workload: basename(dirname(path)), name: basename(path) };
    unlessDiskFull(() => this.#log.append(storedText(Entry, entry, FILE)));
  }
}

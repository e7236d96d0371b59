/**
 * A campaign that has a queue or a shard, on disk: `STORE/campaigns/COMMAND-TIME[-2of8]/`.
 *
 *   campaign.json  what is run, which shard of it, and by which build and project
 *   trials.jsonl   the result of each trial, written when it ends
 *   finished       exists once the command has finished
 *
 * The shard of a suite has the files of a suite's directory as well.
 */

import { join } from "node:path";
import { z } from "zod";
import { parse } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { requireBounded } from "../settings/limits.ts";
import { Shard } from "../settings/shard.ts";
import { CampaignFiles } from "./campaign-files.ts";
import { Fingerprint, VariableDigests } from "./fingerprint.ts";
import { withFormats } from "./formats.ts";
import { MIGRATIONS } from "./migrations/table.ts";
import { RunDirectory } from "./run-directory.ts";
import { foldersIn } from "./run-files.ts";
import { readText } from "./settings-file.ts";

const CAMPAIGN = "campaign.json";
const FINISHED = "finished";
/** Folders between a path that is searched and a campaign: downloads/shard-1/store/campaigns/NAME. */
const DEPTH = 4;

const Campaign = z.object({
  command: z.enum(["explore", "hunt", "sweep", "suite", "tune", "zoo"]),
  started: z.iso.datetime(),
  shard: Shard.optional(),
  fingerprint: Fingerprint,
  variables: VariableDigests.optional(),
  /** The settings of the command. */
  settings: z.record(z.string(), z.unknown()),
});
export type Campaign = z.infer<typeof Campaign>;
const STORED = { file: CAMPAIGN, schema: withFormats(Campaign, MIGRATIONS.campaign) };

export class CampaignDirectory extends CampaignFiles {
  readonly campaign: Campaign;

  private constructor(path: string, campaign: Campaign) {
    super(path);
    this.campaign = campaign;
  }

  /** Throws UsageError. */
  static create(store: string, campaign: Campaign): CampaignDirectory {
    const { command, started, shard } = campaign;
    RunDirectory.requireWritable(store);
    const part = shard && `-${shard.index}of${shard.count}`;
    const files = CampaignFiles.make(join(store, "campaigns"), started, `${command}-`, part);
    files.writeJson(STORED, campaign);
    return new CampaignDirectory(files.path, campaign);
  }

  static isAt(path: string): boolean {
    return new CampaignFiles(path).has(CAMPAIGN);
  }

  /** Throws UsageError. */
  static open(path: string): CampaignDirectory {
    if (!CampaignDirectory.isAt(path))
      throw new UsageError(
        `${path}: nothing to resume; expected a directory in store/campaigns, which --queue and --shard make`,
      );
    const campaign = new CampaignFiles(path).read(STORED, readText);
    requireBounded(campaign.settings, join(path, CAMPAIGN));
    return new CampaignDirectory(path, campaign);
  }

  /** The campaigns at `path` or below it. Throws UsageError. */
  static find(path: string, depth = DEPTH): readonly CampaignDirectory[] {
    if (CampaignDirectory.isAt(path)) return [CampaignDirectory.open(path)];
    const folders = depth === 0 ? [] : foldersIn(path).filter((name) => name !== "node_modules");
    return folders.toSorted().flatMap((name) => CampaignDirectory.find(join(path, name), depth - 1));
  }

  /** The store that holds its runs. */
  get store(): string {
    return join(this.path, "..", "..");
  }

  get isFinished(): boolean {
    return this.has(FINISHED);
  }

  /** Throws UsageError. */
  settings<T>(schema: z.ZodType<T>): T {
    return parse(schema, this.campaign.settings, join(this.path, CAMPAIGN));
  }

  finish(): void {
    this.write(FINISHED, "");
  }
}

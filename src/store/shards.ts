/** Finds the shards for a merge, and checks that they are of one campaign, distinct, and finished. */
import { existsSync, realpathSync, statSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { UsageError } from "../../core/usage-error.ts";
import { quote } from "../../reports/html/shell-word.ts";
import { shardName, WHOLE } from "../settings/shard.ts";
import { CampaignDirectory } from "./campaign-directory.ts";
import { difference, type Fingerprint, projectDifference, requireThisRelease } from "./fingerprint.ts";

export type Shards = readonly [CampaignDirectory, ...CampaignDirectory[]];

/** How many missing shards a message names. */
const NAMED = 20;

/** The shards at or below `paths`, in their order. `here` is the merging project. Throws UsageError. */
export function findShards(paths: readonly string[], here: Fingerprint): Shards {
  const byPath = new Map(paths.flatMap(shardsBelow).map((each) => [realpathSync(each.path), each]));
  const shards = [...byPath.values()].sort((a, b) => shardOf(a).index - shardOf(b).index);
  const [first, ...rest] = shards;
  if (first === undefined) throw new UsageError("merge: name the stores of the shards");
  for (const { path, campaign } of shards) requireThisRelease(path, campaign.fingerprint);
  for (const other of rest) requireSameCampaign(first, other);
  const { count } = shardOf(first);
  shards.forEach((each, i) => {
    const before = shards[i - 1];
    if (before !== undefined && shardOf(before).index === shardOf(each).index)
      throw new UsageError(
        `shard ${shardName(shardOf(each))} is there twice, in ${before.path} and ${each.path}; leave one out`,
      );
  });
  const present = new Set(shards.map((each) => shardOf(each).index));
  const missing = Array.from({ length: count }, (_, i) => i + 1).filter((index) => !present.has(index));
  if (missing.length > 0) {
    const names = missing.slice(0, NAMED).map((index) => shardName({ index, count }));
    throw new UsageError(
      `${missing.length} of ${count} shards missing: ${names.join(", ")}${missing.length > NAMED ? ", …" : ""}; run what is missing, and merge again`,
    );
  }
  for (const each of shards) {
    const { command, fingerprint } = each.campaign;
    if (!each.isFinished)
      throw new UsageError(
        `shard ${shardName(shardOf(each))} did not finish; complete it with npx faultline ${command} --resume ${quote(each.path)}`,
      );
    const side = [`shard ${shardName(shardOf(each))}`, fingerprint] as const;
    const other =
      projectDifference(side, ["this merge", here]) ??
      difference(side, [`shard ${shardName(shardOf(first))}`, first.campaign.fingerprint]);
    if (other !== undefined) throw new UsageError(`${each.path} was made with ${other}`);
  }
  return [first, ...rest];
}

function shardsBelow(path: string): readonly CampaignDirectory[] {
  if (!existsSync(path) || !statSync(path).isDirectory()) throw new UsageError(`${path}: no such directory`);
  const shards = CampaignDirectory.find(path).filter(({ campaign }) => campaign.shard !== undefined);
  if (shards.length === 0)
    throw new UsageError(`${path}: holds no shard; name the store of a command that ran with --shard`);
  return shards;
}

const shardOf = ({ campaign }: CampaignDirectory) => campaign.shard ?? WHOLE;

function requireSameCampaign(a: CampaignDirectory, b: CampaignDirectory): void {
  const facts = (each: CampaignDirectory): Record<string, unknown> => ({
    command: each.campaign.command,
    "the number of shards": shardOf(each).count,
    ...each.campaign.settings,
  });
  const where = firstDifference(facts(a), facts(b));
  if (where !== undefined)
    throw new UsageError(
      `${a.path} and ${b.path} are shards of different campaigns: they differ in ${where.join(".")}; merge the shards of one`,
    );
}

function firstDifference(a: unknown, b: unknown): readonly string[] | undefined {
  if (isDeepStrictEqual(a, b)) return undefined;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return [];
  for (const field of Object.keys({ ...a, ...b })) {
    const inner = firstDifference(Object(a)[field], Object(b)[field]);
    if (inner !== undefined) return [field, ...inner];
  }
  return [];
}

/**
 * What a coordinator and its workers keep in Redis. A campaign is the life of one coordinator:
 *
 *   faultline:campaigns       hash: the announcement of each campaign, by its id
 *   faultline:ID:lease        "open" or "closing"; expires if the coordinator dies
 *   faultline:ID:cut          "budget" or "interruption", once the running trials are to be cut short
 *   faultline:ID:workers      hash: each worker's offer, or its refusal
 *   faultline:ID:parallel:…   BullMQ's queue of trials
 *   faultline:ID:serial:…     the same for trials of which a worker runs one at a time
 *   faultline:ID:replies      list: the results of trials
 *   faultline:ID:parcel:…     the archive of a run directory
 *   faultline:ID:suspects     set: trials that were started alone because their workers died
 *
 * None of it is the only copy: the coordinator knows which trials are open, adds again what Redis has lost, and takes
 * the first reply to each.
 */
import type { Redis } from "ioredis";
import { z } from "zod";
import { unlessThrown } from "../../../../core/attempt.ts";
import { Fingerprint } from "../../../store/fingerprint.ts";

export const CAMPAIGNS = "faultline:campaigns";
export const QUEUES = ["parallel", "serial"] as const;
export type QueueName = (typeof QUEUES)[number];
/** The interval at which coordinator and workers poll each other's keys. */
export const POLL_MS = 500;

export const prefixOf = (campaign: string): string => `faultline:${campaign}`;
export const keyOf = (campaign: string, part: string): string => `${prefixOf(campaign)}:${part}`;

export const Announcement = z.object({ coordinator: z.string(), fingerprint: Fingerprint });
export type Announcement = z.infer<typeof Announcement>;

export const Offer = z.object({
  name: z.string(),
  jobs: z.number().int().min(0).max(65_536),
  /** Why the worker refuses the trials of this campaign. */
  refusal: z.string().optional(),
  /** A heartbeat counter. Using it instead of a time avoids comparing the clocks of two machines. */
  beat: z.number(),
});
export type Offer = z.infer<typeof Offer>;

export const RunArchive = z.object({
  id: z.uuid(),
  chunks: z.number().int().min(1),
  /** The path of the run on the worker. */
  path: z.string().min(1),
  repeat: z.string().min(1),
  /** Only for the repeat line: the coordinator never runs a plan of a reply. */
  input: z.looseObject({}),
});
export type RunArchive = z.infer<typeof RunArchive>;

export const Reply = z.object({
  trial: z.string(),
  worker: z.string(),
  cpuSeconds: z.number(),
  outcome: z.union([
    z.object({ result: z.string(), parcels: z.array(RunArchive) }),
    z.object({ error: z.string(), stack: z.string(), refused: z.boolean().optional() }),
  ]),
});
export type Reply = z.infer<typeof Reply>;

/** Resolves to whether the reply was sent. Only an open campaign gets it, since nobody would remove the key later. */
export async function sendReply(redis: Redis, campaign: string, reply: Reply): Promise<boolean> {
  const script =
    "if redis.call('get', KEYS[1]) == 'open' then return redis.call('rpush', KEYS[2], ARGV[1]) end";
  const keys = [keyOf(campaign, "lease"), keyOf(campaign, "replies")];
  return (await redis.eval(script, 2, ...keys, JSON.stringify(reply))) !== null;
}

/** Returns undefined if the text does not match `schema`. */
export function decode<T>(schema: z.ZodType<T>, text: string): T | undefined {
  return unlessThrown(() => schema.parse(JSON.parse(text)));
}

export interface Listed {
  readonly id: string;
  readonly announcement: string;
  /** Null if its coordinator is dead. */
  readonly lease: string | null;
}

export async function listCampaigns(redis: Redis): Promise<readonly Listed[]> {
  // An id becomes a part of a pattern of keys.
  const listed = Object.entries(await redis.hgetall(CAMPAIGNS)).filter(([id]) => /^[0-9a-f-]+$/.test(id));
  const leases = listed.length === 0 ? [] : await redis.mget(listed.map(([id]) => keyOf(id, "lease")));
  return listed.map(([id, announcement], i) => ({ id, announcement, lease: leases[i] ?? null }));
}

/** The announcement goes last, so that another process completes a removal that was cut short. */
export async function removeCampaign(redis: Redis, id: string): Promise<void> {
  for await (const keys of redis.scanStream({ match: keyOf(id, "*"), count: 1_000 }))
    if (keys.length > 0) await redis.unlink(keys);
  await redis.hdel(CAMPAIGNS, id);
}

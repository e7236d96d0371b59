/** A part of a campaign's trials, such as the second of eight. */
import { z } from "zod";
import { UsageError } from "../../core/usage-error.ts";
import { LIMITS } from "./limits.ts";

export const Shard = z
  .object({ index: z.number().int().min(1), count: z.number().int().min(1).max(LIMITS.shards) })
  .refine(({ index, count }) => index <= count, "has an index above its count");
export type Shard = z.infer<typeof Shard>;

export const WHOLE: Shard = { index: 1, count: 1 };

/** Throws UsageError. */
export function parseShard(text: string): Shard {
  const [, index, count] = /^(\d+)\/(\d+)$/.exec(text) ?? [];
  const { data } = Shard.safeParse({ index: Number(index), count: Number(count) });
  if (data === undefined)
    throw new UsageError(
      `--shard: ${text} is not a shard; write 2/8 for the second of eight, counting from 1, of at most ${LIMITS.shards}`,
    );
  return data;
}

export function shardName({ index, count }: Shard): string {
  return `${index}/${count}`;
}

/** How many of `trials` a shard gets, if they are dealt out in turn. */
export function shareOf(trials: number, { index, count }: Shard): number {
  return Math.max(0, Math.ceil((trials - index + 1) / count));
}

import { expect, it } from "vitest";
import { UsageError } from "../../core/usage-error.ts";
import { LIMITS } from "../settings/limits.ts";
import { parseShard } from "../settings/shard.ts";
import { jobsOf } from "./limits.ts";

it.each([
  ["--jobs", LIMITS.jobs, (count: number) => jobsOf({ jobs: String(count) })],
  ["--shard", LIMITS.shards, (count: number) => parseShard(`1/${count}`)],
])("%s takes its limit of %d, and names that limit if it gets more", (_, limit, read) => {
  expect(() => read(limit)).not.toThrow();
  expect(() => read(limit + 1)).toThrow(UsageError);
  expect(() => read(limit + 1)).toThrow(`at most ${limit}`);
});

import { z } from "zod";
import { DEFAULT_LIMITS } from "./node/options.ts";

/** Settings of the built-in store in test runs. Sizes are small, so that short runs take snapshots and cut segments. */
export const RaftKvOptions = z.strictObject({
  tickMs: z.number().int().min(1).max(10_000).default(100),
  electionTicks: z.number().int().min(2).max(1_000).default(10),
  heartbeatTicks: z.number().int().min(1).max(100).default(1),
  preVote: z.boolean().default(true),
  checkQuorum: z.boolean().default(true),
  readMode: z.enum(["safe", "lease"]).default("safe"),
  snapshotEvery: z.number().int().min(5).default(1_000),
  snapshotChunkBytes: z.number().int().min(64).default(524_288),
  catchUpEntries: z.number().int().min(0).default(200),
  catchUpBytes: z.number().int().min(1_024).default(DEFAULT_LIMITS.catchUpBytes),
  maxBytesPerMessage: z.number().int().min(1).max(8_388_608).default(DEFAULT_LIMITS.maxBytesPerMessage),
  maxUncommittedBytes: z.number().int().min(1).default(DEFAULT_LIMITS.maxUncommittedBytes),
  maxUnappliedEntries: z.number().int().min(1).default(DEFAULT_LIMITS.maxUnappliedEntries),
  maxAppliedPerTurn: z.number().int().min(1).default(DEFAULT_LIMITS.maxAppliedPerTurn),
  maxEntriesPerMessage: z.number().int().min(1).default(64),
  maxInflightMessages: z.number().int().min(1).default(64),
  segmentBytes: z.number().int().min(512).default(1_048_576),
  requestTimeoutMs: z.number().int().min(10).default(5_000),
  peerTransport: z.enum(["stream", "datagram"]).default("stream"),
  watchMaxEvents: z.number().int().min(1).default(1_000),
  watchBuffer: z.number().int().min(1).default(64),
  leaseCheckpoints: z.boolean().default(true),
  leaseCheckpointMs: z.number().int().min(100).default(300_000),
});
export type RaftKvOptions = z.infer<typeof RaftKvOptions>;

declare module "../../core/plan.ts" {
  interface BuiltinOptions {
    raftkv: RaftKvOptions;
  }
}

import { z } from "zod";
import { int } from "../../core/plan/bounds.ts";
import { through } from "../../core/plan/mechanisms.ts";
import { RENEWED_LEASES, weakerAt } from "../../core/plan/option-marks.ts";
import { DEFAULT_LIMITS } from "./node/options.ts";

/** Settings of the built-in store in test runs. Sizes are small, so that short runs take snapshots and cut segments. */
export const RaftKvOptions = z.strictObject({
  tickMs: through("timers", int(1, 10_000).default(100).describe("the unit of the raft timers")),
  electionTicks: through(
    "elections",
    int(2, 1_000).default(10).describe("minimum election timeout; each is random, up to twice this"),
  ),
  heartbeatTicks: through("timers", int(1, 100).default(1).describe("ticks between heartbeats")),
  preVote: through("campaigns", z.boolean().default(true).describe("Pre-Vote (Raft dissertation, 9.6)")),
  checkQuorum: through(
    "campaigns",
    weakerAt(
      false,
      { guarantee: "liveness", risk: "a leader that can send but not receive prevents an election" },
      z.boolean().default(true).describe("a leader without a quorum steps down"),
    ),
  ),
  readMode: weakerAt(
    "lease",
    {
      guarantee: "linearizability",
      risk: "a read may return stale data if the leader is paused or its clock is slow",
    },
    z
      .enum(["safe", "lease"])
      .default("safe")
      .describe(
        "how linearizable reads are confirmed: by a round of heartbeats, or by the leader's lease, which trusts clocks",
      ),
  ),
  snapshotEvery: through(
    "snapshots",
    int(5).default(1_000).describe("applied entries between two snapshots"),
  ),
  snapshotChunkBytes: through(
    "snapshots",
    int(64).default(524_288).describe("size of the pieces that a snapshot is written and sent in"),
  ),
  catchUpEntries: through(
    "snapshot transfers",
    int(0).default(200).describe("entries kept behind a snapshot for slow followers"),
  ),
  catchUpBytes: through(
    "snapshots",
    int(1_024)
      .default(DEFAULT_LIMITS.catchUpBytes)
      .describe(
        "the maximum size of the entries kept for slow followers; a node also starts a snapshot once it has applied this many bytes",
      ),
  ),
  maxBytesPerMessage: int(1, 8_388_608)
    .default(DEFAULT_LIMITS.maxBytesPerMessage)
    .describe("bytes of entries in one message or batch; a larger entry goes alone"),
  maxUncommittedBytes: through(
    "refused proposals",
    int(1)
      .default(DEFAULT_LIMITS.maxUncommittedBytes)
      .describe("uncommitted bytes above which a leader refuses proposals"),
  ),
  maxUnappliedEntries: through(
    "refused proposals",
    int(1)
      .default(DEFAULT_LIMITS.maxUnappliedEntries)
      .describe("committed, unapplied entries above which a node refuses proposals"),
  ),
  maxAppliedPerTurn: int(1)
    .default(DEFAULT_LIMITS.maxAppliedPerTurn)
    .describe("entries applied before other events get their turn"),
  maxEntriesPerMessage: int(1).default(64).describe("entries in one append message"),
  maxInflightMessages: int(1).default(64).describe("append messages in flight to one follower"),
  segmentBytes: through(
    "log segments",
    int(512).default(1_048_576).describe("size of a segment of the write-ahead log"),
  ),
  requestTimeoutMs: int(10).default(5_000).describe("server-side request timeout"),
  peerTransport: z
    .enum(["stream", "datagram"])
    .default("stream")
    .describe("transport between simulated nodes"),
  watchMaxEvents: through(
    "full watch responses",
    int(1).default(1_000).describe("events in one watch response"),
  ),
  watchBuffer: through(
    "slow watchers",
    int(1).default(64).describe("responses buffered for a slow client before its watches pause"),
  ),
  leaseCheckpoints: through(
    "inherited leases",
    weakerAt(
      false,
      RENEWED_LEASES,
      z.boolean().default(true).describe("replicate the remaining TTL of leases"),
    ),
  ),
  leaseCheckpointMs: through(
    "inherited leases",
    int(100).default(300_000).describe("time between two lease checkpoints"),
  ),
});
export type RaftKvOptions = z.infer<typeof RaftKvOptions>;

declare module "../../core/plan.ts" {
  interface BuiltinOptions {
    raftkv: RaftKvOptions;
  }
}

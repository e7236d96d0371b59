import { z } from "zod";
import { int } from "../../core/plan/bounds.ts";
import { type MechanismName, through } from "../../core/plan/mechanisms.ts";
import { markOption, RENEWED_LEASES } from "../../core/plan/option-marks.ts";
import { checkpointsLeases, overridingFlag, weakeningsOfFlags } from "./extra-flags.ts";
import { WATCH_PROGRESS_MS } from "./flags.ts";

/** The mechanisms of the flags that operators tune. */
const FLAGS: readonly (readonly [RegExp, MechanismName])[] = [
  [/^--election-timeout\b/, "elections"],
  [/^--pre-vote\b/, "campaigns"],
  [/^--(?:snapshot-count|max-snapshots|max-wals)\b/, "snapshots"],
  [/^--(?:experimental-)?snapshot-catchup-entries\b/, "snapshot transfers"],
  [/^--auto-compaction-/, "automatic compactions"],
  [/^--(?:experimental-)?compaction-/, "compactions"],
  [/^--quota-backend-bytes\b/, "quota"],
];

function mechanismsOfFlags(flags: readonly string[]): MechanismName[] {
  return flags
    .filter((flag) => flag.startsWith("-"))
    .map((flag) => FLAGS.find(([name]) => name.test(flag))?.[1] ?? "unknown");
}

/** How etcd is run, where it is the system under test; the defaults are its own. */
export const EtcdOptions = z.strictObject({
  binary: z.string().default("etcd").describe("the program: a path, or a name to look for on the PATH"),
  image: z.string().min(1).optional().describe("in Docker: any image with `etcd` on its PATH"),
  heartbeatMs: through("timers", int(1, 10_000).default(100).describe("time between heartbeats")),
  electionMs: through(
    "elections",
    int(5, 50_000).default(1_000).describe("time without a heartbeat until an election"),
  ),
  snapshotCount: through("snapshots", int(1).default(100_000).describe("entries between two snapshots")),
  compactionBatchLimit: through(
    "compactions",
    int(1).default(1_000).describe("revisions compacted in one transaction"),
  ),
  watchProgressMs: through(
    "progress notifications",
    int(1).default(WATCH_PROGRESS_MS).describe("interval of progress notifications, at least 100"),
  ),
  catchUpEntries: through(
    "snapshot transfers",
    int(1)
      .optional()
      .describe(
        "entries kept behind a snapshot for slow members; needs etcd 3.5.14 or later, and earlier versions keep 5000",
      ),
  ),
  compactionSleepMs: through(
    "compactions",
    int(1).optional().describe("pause between two batches of a compaction; needs etcd 3.5.16 or later"),
  ),
  batchIntervalMs: int(1).optional().describe("how long the store's transaction stays open"),
  batchLimit: int(1).optional().describe("writes in one transaction of the store"),
  quotaBytes: through("quota", int(1).optional().describe("size of the store at which writes are refused")),
  preVote: through("campaigns", z.boolean().optional().describe("Pre-Vote")),
  leaseCheckpoints: through(
    "inherited leases",
    markOption(
      {
        givesUp: (isOn, { flags }: { flags: readonly string[] }) =>
          !checkpointsLeases(isOn, flags) && RENEWED_LEASES,
      },
      z.boolean().optional().describe("the remaining TTL of leases is replicated, and from 3.5.2 persisted"),
    ),
  ),
  authToken: z.enum(["simple", "jwt"]).optional().describe("the kind of tokens"),
  corruptCheckMs: through(
    "periodic work",
    int(1).optional().describe("members compare hashes at startup, and at this interval"),
  ),
  tls: z
    .union([z.boolean(), z.literal("mutual")])
    .optional()
    .describe("whether clients connect by TLS; with `mutual` they need a certificate"),
  flags: through(
    mechanismsOfFlags,
    markOption(
      { givesUp: weakeningsOfFlags, overrides: overridingFlag },
      z
        .array(z.string())
        .default([])
        .describe("additional command-line arguments for etcd, as a list with one argument in each item"),
    ),
  ),
});
export type EtcdOptions = z.infer<typeof EtcdOptions>;

const Prefixes = z.array(z.string()).optional();

const User = z.strictObject({
  password: z.string().min(1),
  read: Prefixes.describe(
    "prefixes of the keys that it may read; without `read` and `write`, it may use all keys",
  ),
  write: Prefixes.describe("prefixes of the keys that it may read and write"),
});

/** The options of `etcd()`: those of the system, and how it admits its callers. */
export const EtcdServiceOptions = EtcdOptions.extend({
  users: z
    .record(z.string().min(1), User)
    .optional()
    .describe("by name; with any, authentication is enabled"),
  tokenTtlSeconds: int(1)
    .optional()
    .describe("how long a token lasts; a simple one 300 s after its last use"),
});
export type EtcdServiceOptions = z.infer<typeof EtcdServiceOptions>;

declare module "../../core/plan.ts" {
  interface BuiltinOptions {
    etcd: EtcdOptions;
  }
}

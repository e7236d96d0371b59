/** What a hunt draws for etcd. Small limits bring within seconds what takes a default cluster days. */
import type { SwarmDraw, SwarmHints } from "../../core/plan/hints.ts";
import { hasOption, lacksOption, WATCH_PROGRESS_MS } from "./flags.ts";
import { EtcdOptions } from "./options.ts";
import { expectedVersion } from "./versions.ts";

/** These hold however etcd is configured. */
export const faultHints: Pick<SwarmHints, "allFaultsExcept" | "onlyFor" | "notFor"> = {
  // Its store has no checksums: it does not guarantee to notice a flipped bit.
  allFaultsExcept: ["bit-flip"],
  onlyFor: {
    "lease-hunt": ["lease", "lock", "election", "registry"],
    "compaction-hunt": ["watch", "mirror", "kv"],
    "watch-hunt": ["watch", "mirror", "kv"],
  },
  // It raises alarms and keeps track of them.
  notFor: { quota: ["api"], restore: ["api"] },
};

export const swarm: SwarmHints<EtcdOptions> = {
  ...faultHints,
  nodes: [1, 3, 3, 3, 3, 5],
  options: {
    compactionBatchLimit: [1, 10, 1_000],
    watchProgressMs: [100, 1_000, 600_000],
    batchIntervalMs: [10, 100, 100, 2_000],
    batchLimit: [1, 10_000, 10_000],
    preVote: [true, false],
    leaseCheckpoints: [true, false],
    authToken: ["simple", "jwt"],
  },
  draw,
  bearable: ({ electionMs = Infinity }) => ({
    latencyMs: electionMs / 20,
    syncMs: electionMs / 10,
    loss: electionMs >= 300,
  }),
};

function draw({ pick, given, faults, input, network }: SwarmDraw<EtcdOptions>): Partial<EtcdOptions> {
  const version = input.place === "ssh" ? undefined : expectedVersion(EtcdOptions.parse(given));
  // etcd's manual asks for at least ten round trips, and a vote needs a sync.
  const slowest = Math.max(given.heartbeatMs ?? 0, 2 * network.latencyMs, input.disk?.syncMs ?? 0);
  const least = Math.ceil(10 * slowest);
  const electionMs = given.electionMs ?? Math.max(pick("election", [300, 500, 1_000]), least);
  const needsSnapshots = faults.includes("outrun") || faults.includes("snapshot-hunt");
  return {
    electionMs,
    heartbeatMs: Math.ceil(electionMs / 10),
    snapshotCount: pick("snapshot", needsSnapshots ? [10, 50] : [10, 50, 1_000, 100_000]),
    ...(lacksOption(version, "watchProgressMs") && { watchProgressMs: WATCH_PROGRESS_MS }),
    ...(hasOption(version, "catchUpEntries") && {
      catchUpEntries: pick("catch-up", needsSnapshots ? [10] : [10, 10, 100, 5_000]),
    }),
    ...(hasOption(version, "compactionSleepMs") && {
      compactionSleepMs: pick("compaction-sleep", [1, 10, 100]),
    }),
    ...(pick("corrupt-check", [false, false, false, true]) && { corruptCheckMs: 1_000 }),
  };
}

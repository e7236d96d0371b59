/** What a swarm draws for the store, and how its failing runs are made small. */

import type { ShrinkingHints, SwarmDraw, SwarmHints } from "../../core/plan/hints.ts";
import { longestRoundTripMs } from "../../core/plan/regions.ts";
import { datagramFaults } from "./check.ts";
import { sites } from "./coverage-points.ts";
import { type Limits, limitsOf } from "./node/options.ts";
import { RaftKvOptions } from "./options.ts";

/** The shortest election timeout that is drawn for the simulator, in ticks. */
const FEWEST_TICKS = 8;
/** With a slower disk, the smallest window carries fewer entries than the retries of clients make. */
const USUAL_SYNC_MS = 30;

export const swarm: SwarmHints<RaftKvOptions> = {
  // It survives these too. Its peers' streams carry no replies, so they would only take the turns of faults that reach Raft.
  allFaultsExcept: ["lost-request", "lost-reply", "late-reply", "slowdown", "outage", "io-hunt"],
  nodes: [3, 3, 3, 3, 3, 3, 5, 5, 5, 4, 1, 2, 7],
  points: sites,
  // Where nothing has a lease, none ever expires.
  onlyFor: { "lease-hunt": ["lease", "lock", "election", "registry"] },
  draw,
  // The inverse of what `draw` demands of the timeouts.
  bearable({ tickMs = Infinity, electionTicks = FEWEST_TICKS, requestTimeoutMs = Infinity }) {
    const tick = (tickMs * electionTicks) / FEWEST_TICKS;
    return {
      latencyMs: Math.min(tick / 2, requestTimeoutMs / 20),
      syncMs: Math.min(1.5 * tick, requestTimeoutMs / 30),
      loss: tick >= 100 && requestTimeoutMs >= 1_000,
    };
  },
};

function draw({ pick, given, faults, network, input }: SwarmDraw<RaftKvOptions>): Partial<RaftKvOptions> {
  const { latencyMs, loss } = network;
  const isReal = (input.place ?? "simulated") !== "simulated";
  const transport = pick("transport", ["stream", "stream", "datagram"] as const);
  const syncMs = input.disk?.syncMs ?? 0;
  // An election has to outlast several round trips and syncs, and the time after which a lost segment is sent again (some
  // hundred milliseconds), or no leader ever stays.
  const tick = Math.max(
    pick("tick", [20, 50, 100]),
    latencyMs * 2,
    syncMs / 1.5,
    loss > 0 || isReal ? 100 : 0,
  );
  const stretch = isReal ? 1 : Math.max(1, FEWEST_TICKS / (given.electionTicks || FEWEST_TICKS));
  const tickMs = Math.ceil(tick * stretch);
  const checkQuorum = given.checkQuorum ?? pick("check-quorum", [true, true, false]);
  // A leader's lease holds as long as clocks are true and nobody votes who still hears of that leader.
  const leases = checkQuorum && !faults.includes("clock");
  const maxEntriesPerMessage = pick("entries", [1, 3, 64]);
  const snapshotEvery = pick("snapshot", [20, 100, 1_000]);
  const catchUpEntries = pick("catch-up", [0, 10, 200]);
  const pieces = pick("snapshot-chunk", [64, 4_096, 524_288]);
  // A snapshot in small pieces takes seconds on such a link. Whether every member then recovers within the bound,
  // with so short a log, is not known: runs must not fail for their settings alone.
  const isSlow = loss > 0 || latencyMs > 1;
  const isTight = pick("limits", ["usual", "usual", "tight"]) === "tight";
  const limits = limitsOf({ ...(isTight && drawLimits(pick)), ...given });
  const hasty =
    isSlow && ((snapshotEvery === 20 && catchUpEntries < 200) || limits.catchUpBytes <= TIGHT.catchUpBytes);
  const perMessage = limits.maxBytesPerMessage <= TIGHT.maxBytesPerMessage ? 1 : maxEntriesPerMessage;
  const roundTripMs = 2 * latencyMs + (syncMs > USUAL_SYNC_MS ? syncMs : 0);
  const needsDatagrams = faults.some((fault) => datagramFaults.includes(fault));
  return {
    ...(isTight && limits),
    tickMs,
    // Real ticks are long, and waiting for an election costs real time.
    electionTicks: pick(
      "election",
      isReal && (given.tickMs ?? given.heartbeatTicks) === undefined
        ? [5, 8, 10, 20]
        : [FEWEST_TICKS, 10, 20],
    ),
    preVote: pick("pre-vote", [true, true, false]),
    checkQuorum,
    readMode: leases ? pick("read-mode", ["safe", "safe", "lease"]) : "safe",
    snapshotEvery,
    snapshotChunkBytes: hasty ? Math.max(4_096, pieces) : pieces,
    catchUpEntries,
    maxEntriesPerMessage,
    // A window has to carry a thousand entries per second, or the load piles up behind it forever.
    maxInflightMessages: Math.max(pick("inflight", [1, 4, 64]), Math.ceil(roundTripMs / perMessage)),
    // Whose patience ends first, the member's or the client's?
    requestTimeoutMs:
      Math.ceil(
        Math.max(
          pick("request-timeout", [5_000, 5_000, 1_000]),
          20 * (input.network?.latencyMs ?? 0),
          30 * syncMs,
        ),
      ) + Math.ceil(6 * longestRoundTripMs(input)),
    segmentBytes: pick("segment", [4_096, 65_536, 1_048_576]),
    peerTransport: isReal ? "stream" : needsDatagrams ? "datagram" : transport,
    watchMaxEvents: pick("watch-events", [1, 8, 1_000]),
    watchBuffer: pick("watch-buffer", [1, 64]),
    leaseCheckpointMs: pick("lease-checkpoint", [1_000, 300_000]),
  };
}

/** Limits that no run reaches at their defaults. */
const TIGHT: Limits = {
  catchUpBytes: 4_096,
  maxBytesPerMessage: 256,
  maxUncommittedBytes: 1_024,
  maxUnappliedEntries: 8,
  maxAppliedPerTurn: 1,
};

function drawLimits(pick: SwarmDraw["pick"]): Partial<Limits> {
  return Object.fromEntries(Object.entries(TIGHT).filter(([name]) => pick(name, [true, true, false])));
}

/**
 * What leaders forget shows when they change, what disks do when the power goes, and how members catch up after a
 * partition.
 */
const TELLING = { transfer: 3, power: 1, partition: 2 };

export const shrinking: ShrinkingHints<RaftKvOptions> = {
  tunables: Object.keys(RaftKvOptions.shape),
  variants: ["preVote", "checkQuorum", "readMode", "peerTransport"],
  timing: ["tickMs", "electionTicks", "heartbeatTicks"],
  least: { snapshotEvery: 5, catchUpEntries: 0, segmentBytes: 512, watchMaxEvents: 1, watchBuffer: 1 },
  eager: { leaseCheckpointMs: 1_000 },
  // What a handover shows only when a message happens to be late at one certain moment, a cut at that moment always does.
  faults: ({ faults }) => (faults.includes("transfer") ? { ...TELLING, "transfer-cut": 1 } : TELLING),
  moments: ["become-leader", "first-commit-of-term", "vote-granted", "snapshot-sent", "snapshot-restored"],
};

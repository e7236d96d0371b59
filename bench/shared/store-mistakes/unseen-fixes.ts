/**
 * These are partial and full fixes for three mistakes of unseen.ts. They are model-written without knowledge of the
 * search. unseen-proofs.yaml shows how each partial fix still fails.
 */
import type { FixedBug } from "./blind-fixes.ts";
import { type UnseenMistake, unseen } from "./unseen.ts";

function withFixes(name: string, workload: string, fixes: FixedBug["fixes"]): FixedBug {
  const { summary, folder, system, edits } = unseen.find((mistake) => mistake.name === name) as UnseenMistake;
  return { name, summary, folder, system, workload, edits, fixes };
}

const LEADERLESS = "src/leaderless.mjs";
const REPLICA = "src/replica.mjs";
const SHARDED = "src/sharded.mjs";

export const unseenFixes: readonly FixedBug[] = [
  withFixes("hint-outlives-tombstone", "register", [
    {
      name: "writes-drop-hints",
      summary: "A node that coordinates a write or a delete drops its own hints for that key.",
      isFull: false,
      edits: [
        [
          LEADERLESS,
          "    const counter =",
          "    for (const hint of hints) delete hint.entries[key];\n    const counter =",
        ],
      ],
    },
    {
      name: "repair-drops-hints",
      summary: "A node that coordinates a repair drops its own hints before the purge.",
      isFull: false,
      edits: [[LEADERLESS, "    const tombstones =", "    hints.clear();\n    const tombstones ="]],
    },
  ]),
  withFixes("cleanup-hits-returned-shard", "register", [
    {
      name: "spares-owned-shards",
      summary: "The cleanup spares a shard that the node owns, but not one that it is handing over again.",
      isFull: false,
      edits: [
        [SHARDED, ".then(() => journal.save(", ".then(() => shards[shard].owner !== ID && journal.save("],
      ],
    },
    {
      name: "no-quick-return",
      summary: "For some seconds, an owner refuses to move a shard back to the node from which it came.",
      isFull: false,
      edits: [
        [SHARDED, '"adopt", { shard,', '"adopt", { from: ID, shard,'],
        [
          SHARDED,
          "const peer = {\n  adopt({ shard, epoch, table }) {",
          `const arrivals = [];

const peer = {
  adopt({ from, shard, epoch, table }) {
    arrivals[shard] = { from, at: performance.now() };`,
        ],
        [
          SHARDED,
          "  if (to === ID) return {};",
          `  if (to === ID) return {};
  if (arrivals[shard]?.from === to && performance.now() - arrivals[shard].at < 2 * CLEANUP_MS) return REFUSED;`,
        ],
      ],
    },
    {
      name: "full",
      summary: "The cleanup spares a shard that has moved again.",
      isFull: true,
      edits: [
        [SHARDED, ".then(() => journal.save(", ".then(() => shards[shard].epoch === epoch && journal.save("],
      ],
    },
  ]),
  withFixes("lease-ends-with-primary", "lock", [
    {
      name: "backups-time-grants",
      summary: "A backup starts the lease when it learns of a new holder, but it hears of no renewal.",
      isFull: false,
      edits: [
        [
          REPLICA,
          "    journal.save({ epoch, index, change });",
          "    journal.save({ epoch, index, change });\n    if (change.writes.holder) extendLease();",
        ],
      ],
    },
    {
      name: "only-after-promotion",
      summary: "A backup that is promoted starts the lease afresh, but a primary that restarts does not.",
      isFull: false,
      edits: [
        [
          REPLICA,
          "    if (latest?.epoch >",
          "    if (latest?.primary === ID && view.backups?.includes(ID)) extendLease();\n    if (latest?.epoch >",
        ],
      ],
    },
    {
      name: "full",
      summary: "A primary starts the lease afresh with every view that it gets confirmed.",
      isFull: true,
      edits: [
        [REPLICA, "  confirmedEpoch = next.epoch;", "  confirmedEpoch = next.epoch;\n  extendLease();"],
      ],
    },
  ]),
];

/**
 * More mistakes like those of beyond-raft.ts. They measure how the search does on bugs that it was not tuned on, so do not
 * read them or their proofs while you work on the search.
 */
import type { BeyondRaftMistake } from "./beyond-raft.ts";

const LEADERLESS = "src/leaderless.mjs";
const SHARDED = "src/sharded.mjs";
const REPLICA = "src/replica.mjs";
const CONTROLLER = "src/controller.mjs";

export const beyondRaftHeldOut: readonly BeyondRaftMistake[] = [
  {
    name: "version-restarts-after-purge",
    source: "https://github.com/basho/riak_kv/pull/226",
    summary:
      "A key that is written again after a purge starts at a low version, and loses to a tombstone that one replica still has.",
    system: "leaderless",
    edits: [[LEADERLESS, "version: [generation, counter,", "version: [0, counter,"]],
  },
  {
    name: "tombstones-in-memory",
    source: "https://github.com/elastic/elasticsearch/issues/101178",
    summary: "A restart forgets the tombstones, so an older value from another replica is taken for new.",
    system: "leaderless",
    edits: [
      [
        LEADERLESS,
        "let writes = 0;",
        "let writes = 0;\nfor (const [key, { value }] of Object.entries(state.entries)) if (value === null) delete state.entries[key];",
      ],
    ],
  },
  {
    name: "replay-undoes-cleanup",
    source: "https://github.com/scylladb/scylladb/issues/16752",
    summary:
      "A restart replays the writes to a shard that has since moved away, so keys that were deleted elsewhere return with the shard.",
    system: "sharded",
    edits: [
      [
        SHARDED,
        "const journal = new Journal(",
        "const leftovers = new Map();\nlet isReplaying = true;\nconst journal = new Journal(",
      ],
      [
        SHARDED,
        "  if (change) applyChange(",
        "  if (isReplaying && placement.table === null) leftovers.set(shard, shards[shard].table.values);\n  if (placement.table) {\n    placement.table.values = { ...leftovers.get(shard), ...placement.table.values };\n    leftovers.delete(shard);\n  }\n  if (change) applyChange(",
      ],
      [SHARDED, "const shards = journal.state;", "const shards = journal.state;\nisReplaying = false;"],
    ],
  },
  {
    name: "scan-skips-moving-shard",
    source: "https://github.com/redis/docs/pull/3888",
    summary:
      "A scan succeeds once every node has responded, although a shard that is moving was on none of them.",
    system: "sharded",
    edits: [[SHARDED, "SHARDS.every((shard) => shard in found)", "replies.every(Boolean)"]],
  },
  {
    name: "promotes-stale-replica",
    source: "https://github.com/elastic/elasticsearch/issues/14671",
    summary:
      "If the primary and all backups are silent, the controller promotes a replica that has missed writes.",
    system: "controlled",
    nodes: 3,
    edits: [
      [
        CONTROLLER,
        "const peer = {",
        "const heardAt = NODES.map(() => performance.now());\nconst isSilent = (node) => performance.now() - heardAt[node - 1] > FAILOVER_MS;\n\nconst peer = {",
      ],
      [
        CONTROLLER,
        "    if (isPrimarySilent && view.backups.includes(from))",
        "    heardAt[from - 1] = performance.now();\n    if (isPrimarySilent && from !== view.primary && (view.backups.includes(from) || view.backups.every(isSilent)))",
      ],
    ],
  },
  {
    name: "old-primary-revokes",
    source: "https://github.com/etcd-io/etcd/issues/12528",
    summary:
      "A primary that has stalled revokes a lease that the holder has meanwhile renewed with the new primary.",
    system: "controlled",
    edits: [
      [
        REPLICA,
        "const primaryCommands = {",
        'let expired;\nsetInterval(async () => {\n  const token = state.table.values.holder;\n  if (!isServing() || !token || token === expired || performance.now() < leaseEnd) return;\n  expired = token;\n  while (!(await call(view.primary, "release", { token }))) await sleep(HEARTBEAT_MS);\n}, HEARTBEAT_MS);\n\nconst primaryCommands = {',
      ],
      [
        REPLICA,
        "if (values.holder !== token) return",
        "if (values.holder !== token || token === expired) return",
      ],
    ],
  },
];

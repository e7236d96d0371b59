/**
 * Mistakes to plant in the stores of tests/verdicts/testdata/beyond-raft. Each is model-written after the cited report about
 * another store. Of four mistakes for each store, two were drawn by lot for beyond-raft-held-out.ts.
 */
import type { ReportedMistake } from "./reported.ts";

export interface BeyondRaftMistake extends Omit<ReportedMistake, "system" | "options"> {
  /** The store in which it is hunted. Without `nodes`, the store has its default size. */
  readonly system: "leaderless" | "sharded" | "controlled";
}

const LEADERLESS = "src/leaderless.mjs";
const SHARDED = "src/sharded.mjs";
const REPLICA = "src/replica.mjs";

export const beyondRaft: readonly BeyondRaftMistake[] = [
  {
    name: "purges-without-a-replica",
    source: "https://github.com/scylladb/scylladb/issues/3560",
    summary:
      "Tombstones are purged although a replica has missed both the delete and the repair, so the value returns.",
    system: "leaderless",
    edits: [
      [LEADERLESS, "query(NODES.length,", "query(MAJORITY,"],
      [LEADERLESS, 'gather(NODES.length, "store"', 'gather(MAJORITY, "store"'],
      [LEADERLESS, 'gather(NODES.length, "purge"', 'gather(MAJORITY, "purge"'],
    ],
  },
  {
    name: "repair-reaches-one-more",
    source: "https://github.com/scylladb/scylladb/issues/24630",
    summary: "Read repair waits for two replicas, which are no majority of five.",
    system: "leaderless",
    nodes: 5,
    edits: [[LEADERLESS, '> 0 && !(await gather(MAJORITY, "store"', '> 0 && !(await gather(2, "store"']],
  },
  {
    name: "ids-stay-behind",
    source: "https://github.com/AutoMQ/automq/issues/437",
    summary:
      "A shard moves without its request ids, so a request that is repeated after the move is applied again.",
    system: "sharded",
    edits: [
      [
        SHARDED,
        '"adopt", { shard, epoch, table }',
        '"adopt", { shard, epoch, table: { ...table, requests: {} } }',
      ],
    ],
  },
  {
    name: "takes-shard-back",
    source: "https://github.com/apache/kvrocks/issues/3147",
    summary:
      "The old owner serves a shard again if it gets no response, although the new owner may have adopted the shard.",
    system: "sharded",
    edits: [
      [
        SHARDED,
        "    sleep(RESEND_MS).then(() => handOver(shard));",
        "    if (shards[shard].epoch === epoch) journal.save({ shard, owner: ID });",
      ],
    ],
  },
  {
    name: "no-resync-after-promotion",
    source: "https://github.com/elastic/elasticsearch/pull/23503",
    summary:
      "A promoted backup does not bring the other backups in line, so they differ in a write that was in flight.",
    system: "controlled",
    edits: [
      [REPLICA, "let confirmedEpoch;", "let confirmedEpoch;\nlet hasLed = false;"],
      [
        REPLICA,
        '  journal.save({ epoch });\n  const backups = await accepting(candidates, "install", state);',
        '  const isRestarted = !hasLed && epoch === state.epoch;\n  journal.save({ epoch });\n  const trusted = isRestarted ? [] : candidates.filter((node) => view.backups.includes(node));\n  const others = candidates.filter((node) => !trusted.includes(node));\n  const backups = (await Promise.all([accepting(trusted, "confirm", { epoch }), accepting(others, "install", state)])).flat();',
      ],
      [REPLICA, "  confirmedEpoch = next.epoch;", "  confirmedEpoch = next.epoch;\n  hasLed = true;"],
      [REPLICA, "|| index !== state.index + 1)", "|| (epoch === state.epoch && index !== state.index + 1))"],
    ],
  },
  {
    name: "transfer-merges",
    source: "https://github.com/Snapchat/KeyDB/issues/442",
    summary:
      "A replica that returns merges the primary's state into its own, and so keeps the keys that were deleted in its absence.",
    system: "controlled",
    nodes: 3,
    edits: [
      [
        REPLICA,
        "journal.save({ epoch, index, table });",
        "journal.save({ epoch, index, table: { ...table, values: { ...state.table.values, ...table.values } } });",
      ],
    ],
  },
];

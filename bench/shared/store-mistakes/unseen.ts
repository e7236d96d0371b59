/**
 * These are mistakes to plant in the stores of tests/verdicts/testdata. They are model-written without knowledge of
 * the search, each after the cited report about another store. unseen-proofs.yaml has a script that shows each one.
 */
import type { Edit } from "../../../tests/verdicts/testing/styled.ts";

export interface UnseenMistake {
  readonly name: string;
  /** The URL of the report. */
  readonly source: string;
  readonly summary: string;
  /** The project in tests/verdicts/testdata. */
  readonly folder: "styled" | "beyond-raft";
  /** The system of that project. Without `options` and `nodes`, it has its default style and size. */
  readonly system: string;
  readonly options?: { readonly [name: string]: string | number };
  readonly nodes?: number;
  readonly edits: readonly Edit[];
}

const JOURNAL = "src/journal.mjs";
const LEADERLESS = "src/leaderless.mjs";
const REPLICA = "src/replica.mjs";
const SERVER = "src/server.mjs";
const SHARDED = "src/sharded.mjs";
const STORAGE = "src/storage.mjs";

export const unseen: readonly UnseenMistake[] = [
  {
    name: "forwards-again",
    source: "https://github.com/fluree/db/pull/1839",
    summary:
      "A follower forwards a write once more if no response comes, and so undoes a write that came in between.",
    folder: "styled",
    system: "operated",
    options: { followers: "forward" },
    edits: [
      [SERVER, "headers }, body) {", "headers }, body, isRetry = false) {"],
      [
        SERVER,
        "  return reply ?? UNKNOWN;",
        `  if (reply || isRetry) return reply ?? UNKNOWN;
  await new Promise((resolve) => setTimeout(resolve, electionMs / 2));
  const second = await passOn({ method, url, headers }, body, true);
  return second.status === 200 ? second : UNKNOWN;`,
      ],
    ],
  },
  {
    name: "old-data-under-new-index",
    source: "https://github.com/rqlite/rqlite/issues/2747",
    summary:
      "A restart takes the index from the snapshot and the values from a data file, which a crash can leave one snapshot behind.",
    folder: "styled",
    system: "operated",
    edits: [
      [
        STORAGE,
        "JSON.stringify(snapshot));",
        'JSON.stringify(snapshot));\n    replace("data", JSON.stringify(snapshot.data));',
      ],
      [
        STORAGE,
        "    if (this.isRestarted) for",
        `    if (fs.existsSync("data")) this.snapshot.data = JSON.parse(fs.readFileSync("data", "utf8"));
    if (this.isRestarted) for`,
      ],
    ],
  },
  {
    name: "hint-outlives-tombstone",
    source: "https://github.com/scylladb/scylladb/issues/23712",
    summary:
      "A write that a replica has missed is sent again later, even if its key has been deleted and purged since.",
    folder: "beyond-raft",
    system: "leaderless",
    edits: [
      [
        LEADERLESS,
        "/** Calls all replicas.",
        `const HINT_MS = 5000;
const hints = new Set();

/** Keeps the entries that a replica has missed, until it takes them. */
function keepHint(node, body) {
  const hint = structuredClone(body);
  hints.add(hint);
  setTimeout(async () => {
    if (!hints.delete(hint)) return;
    if (!(await call(node, "store", { ...hint, generation: state.generation }))) keepHint(node, hint);
  }, HINT_MS);
}

/** Calls all replicas.`,
      ],
      [
        LEADERLESS,
        "      if (reply && replies",
        '      if (!reply && name === "store") keepHint(node, body);\n      if (reply && replies',
      ],
    ],
  },
  {
    name: "purge-ignores-versions",
    source: "https://github.com/weaviate/weaviate/pull/12361",
    summary:
      "A repair purges every key for which it saw a tombstone, also one that has been written again meanwhile.",
    folder: "beyond-raft",
    system: "leaderless",
    edits: [[LEADERLESS, ".filter((key) => !isNewer(state.entries[key], tombstones[key]))", ""]],
  },
  {
    name: "adopts-twice",
    source: "https://github.com/doyoubi/undermoon/issues/162",
    summary:
      "A shard that arrives a second time fills in the keys that its new owner lacks, and so undoes deletes.",
    folder: "beyond-raft",
    system: "sharded",
    edits: [
      [
        SHARDED,
        "owner: ID, epoch, table });",
        `owner: ID, epoch, table });
    else if (epoch === shards[shard].epoch)
      journal.save({ shard, change: { writes: { ...table.values, ...shards[shard].table.values } } });`,
      ],
    ],
  },
  {
    name: "cleanup-hits-returned-shard",
    source: "https://github.com/doyoubi/undermoon/issues/159",
    summary:
      "The old owner empties a shard a few seconds after a move, although the shard may have come back by then.",
    folder: "beyond-raft",
    system: "sharded",
    edits: [
      [SHARDED, "const GOSSIP_MS", "const CLEANUP_MS = 3000;\nconst GOSSIP_MS"],
      [SHARDED, "shards[shard].table !== null;", "shards[shard].isSending === true;"],
      [SHARDED, "{ shard, owner: to,", "{ shard, isSending: true, owner: to,"],
      [SHARDED, "shards[shard].table === null &&", "shards[shard].owner !== ID && !isLeaving(shard) &&"],
      [
        SHARDED,
        "  if (shards[shard].epoch === epoch) journal.save({ shard, table: null });",
        `  if (shards[shard].epoch !== epoch) return true;
  journal.save({ shard, isSending: false });
  sleep(CLEANUP_MS).then(() => journal.save({ shard, table: emptyTable() }));`,
      ],
    ],
  },
  {
    name: "appends-after-torn-record",
    source: "https://github.com/pmcfadin/cqlite/issues/1390",
    summary:
      "A restart leaves a torn record in the journal, so the next restart drops all that was written behind it.",
    folder: "beyond-raft",
    system: "sharded",
    edits: [
      [
        JOURNAL,
        "    this.compact();",
        `    if (fs.existsSync("journal")) {
      this.#file = fs.openSync("journal", "a");
      fs.fsyncSync(this.#file);
    } else this.compact();`,
      ],
    ],
  },
  {
    name: "lease-ends-with-primary",
    source: "https://github.com/etcd-io/etcd/issues/2660",
    summary:
      "A primary that takes over does not start the holder's lease afresh, and gives the lock to another client.",
    folder: "beyond-raft",
    system: "controlled",
    edits: [[REPLICA, "  confirmedEpoch = next.epoch;\n  extendLease();", "  confirmedEpoch = next.epoch;"]],
  },
  {
    name: "same-index-skips-transfer",
    source: "https://github.com/apache/kvrocks/issues/462",
    summary:
      "A replica keeps its own table if it has as many changes as the primary, although the changes may differ.",
    folder: "beyond-raft",
    system: "controlled",
    edits: [
      [
        REPLICA,
        "journal.save({ epoch, index, table });",
        "journal.save(index === state.index ? { epoch } : { epoch, index, table });",
      ],
    ],
  },
  {
    name: "failed-resync-ignored",
    source: "https://github.com/elastic/elasticsearch/pull/28534",
    summary:
      "A replica becomes a backup even if the primary's state has not reached it, and can then be promoted.",
    folder: "beyond-raft",
    system: "controlled",
    edits: [
      [
        REPLICA,
        '  const backups = await accepting(candidates, "install", state);',
        '  await accepting(candidates, "install", state);\n  const backups = candidates;',
      ],
    ],
  },
];
